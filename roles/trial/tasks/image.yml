# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Client and server are of the hosts' AMI. Hosts outlive theirs: its owner may have deregistered it, and an account can hide all but some.
# A replaced host was started from an image of itself. What starts from that would join the cluster.
- name: Look at the instance type
  amazon.aws.ec2_instance_type_info:
    filters:
      instance-type: "{{ __trial_type }}"
  register: __trial_types

- name: Look for the hosts' AMI
  amazon.aws.ec2_ami_info:
    image_ids: ["{{ __trial_instances.instances[0].image_id }}"]  # EC2 shows a deprecated one by its id alone
    filters:
      state: available
      architecture: &architectures "{{ __trial_types.instance_types | map(attribute='processor_info.supported_architectures') | flatten }}"
  register: __trial_images
  failed_when: false

- name: Find the AMI that new hosts would get
  when: __trial_plain_images | length == 0
  block:
    - name: Read the settings of the pair
      ansible.builtin.include_role:
        name: evernat.aws.provision
        tasks_from: settings
        rolespec_validate: false
      when: not __trial_is_terraform

    - name: Look for the AMI of new hosts
      amazon.aws.ec2_ami_info:
        image_ids: "{{ [__trial_fallback_image.image_id] if __trial_fallback_image.image_id else omit }}"
        owners: "{{ omit if __trial_fallback_image.image_id else [__trial_fallback_image.image_owner] }}"
        filters: "{{ omit if __trial_fallback_image.image_id else __trial_image }}"
      register: __trial_new_images
      failed_when: __trial_new_images.images | default([]) | length == 0
      vars:
        __trial_image:
          name: "{{ __trial_fallback_image.image_name }}"
          state: available
          architecture: *architectures

- name: Remember the AMI
  ansible.builtin.set_fact:
    __trial_image_id: "{{ __trial_amis | sort(attribute='creation_date') | map(attribute='image_id') | last }}"
  vars:
    __trial_amis: "{{ __trial_plain_images + __trial_new_images.images | default([]) }}"
