# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Read the state of Corosync and Pacemaker on a node in one SSH round trip. Imported by setup.yml; vars/main.yml parses the output.
# The script prints one line per fact, and stops at the first component that is not installed or not running. The less obvious lines are:
#   new KEY                       a random Corosync key, in case the cluster has none yet (hence no_log)
#   key HASH                      the hash of the current Corosync key
#   written SECONDS               when that key was written
#   serves                        this node is active for some clients
#   older than its key/settings   the running Corosync has not loaded the current authkey or corosync.conf
#   members NAMES, known NAMES    the nodes that are in the cluster now, and all nodes that Pacemaker lists
#   started                       both services are running and enabled at boot
# __cluster_marker is the cluster_name line expected in corosync.conf. __cluster_conf_read is a file that is touched when Corosync reloads.
# The pipe needs no pipefail: if crm_mon fails, nothing matches.
- name: Read the node's cluster state # noqa: risky-shell-pipe
  ansible.builtin.shell: |
    conf=/etc/corosync/corosync.conf key=/etc/corosync/authkey
    python3 -I -c 'import secrets; print("new", secrets.token_hex({{ __cluster_authkey_length // 2 }}))'
    marker=$(grep -sF -- {{ __cluster_marker | quote }} $conf)
    echo "$marker"
    policy=/usr/sbin/policy-rc.d
    if [ -e $policy ] && ! grep -qF 'evernat policy' $policy; then echo has its own policy-rc.d; fi
    [ -x /usr/sbin/corosync ] && [ -x /usr/sbin/pacemakerd ] || exit 0
    echo installed
    [ -n "$marker" ] || exit 0
    [ "$(stat --format='%U %G %a' $key)" = 'root root 400' ] && LC_ALL=C grep -qzxE '[!-~]{{ '{' }}{{ __cluster_authkey_length }}}' $key &&
        echo "key $(sha256sum <$key)" && stat --format='written %Y' $key
    systemctl --quiet is-active corosync.service || exit 0
    echo running
    since=$(systemctl show --timestamp=us --property=ActiveEnterTimestamp --value corosync.service)
    corosync-cmapctl nodelist.
    find $key -newermt "$since" -printf 'older than its key\n'
    [ {{ __cluster_conf_read }} -nt $conf ] || find $conf -newermt "$since" -printf 'older than its settings\n'
    systemctl --quiet is-active pacemaker.service || exit 0
    echo "members $(crm_node --partition)"
    crm_mon -1 --output-as=xml | grep -A 2 -E '<resource id="(eni|eip-[^"]*)"' | grep -qF '<node name="{{ inventory_hostname }}"' && echo serves
    echo "known $(while read -r _number name _state; do printf '%s ' "$name"; done <<END
    $(crm_node --list)
    END
    )"
    systemctl --quiet is-enabled corosync.service && systemctl --quiet is-enabled pacemaker.service && echo started
    exit 0
  register: __cluster_initial_state
  changed_when: false
  check_mode: false
  no_log: true
