# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Variables of the monitoring role, for validation, ansible-doc and the README.
argument_specs:
  main:
    short_description: Metrics and events of a NAT cluster
    description:
      - Exports a cluster's metrics to Prometheus, and sends its events to a webhook or an SNS topic. By default it sets up none of these, and it
        removes what you no longer set.
      - The command C(evernat status) and the events in the journal belong to the role C(evernat.aws.cluster), and do not need this role.
    author:
      - evernat.aws contributors
    options:
      monitoring_exporters:
        type: list
        elements: str
        choices: [node, hacluster]
        default: []
        description:
          - Debian's exporters to install. V(node) listens on port 9100, and adds the cluster's metrics (C(evernat_...)) to those of the instance.
            V(hacluster) listens on port 9664, and has the metrics of Pacemaker and Corosync.
          - Their ports are open to O(evernat.aws.provision#role:main:provision_monitoring_cidrs).
          - An exporter that you no longer name stays installed. It is stopped and disabled, unless it was already enabled or running when you named it.
      monitoring_interval:
        type: int
        default: 15
        description: Seconds between two updates of the cluster's metrics. Each takes about a tenth of a second of CPU time.
      monitoring_webhook:
        type: str
        no_log: true
        default: ""
        description:
          - URL to which each event is sent as a POST of JSON, with the fields C(pair), C(at) (seconds since the epoch), C(event), C(host) and C(text).
          - A user name and password in the URL are sent as HTTP Basic authentication, unless O(monitoring_webhook_token) is set.
          - If the URL does not answer, the instance keeps up to 1000 events, and sends them when it answers again. An event may arrive twice.
      monitoring_webhook_token:
        type: str
        no_log: true
        default: ""
        description: >-
          Secret for the webhook. It is sent in the header C(Authorization), as a C(Bearer) token. Over C(http://), an instance sends a token or
          password only to a private address or to one in its VPC.
      monitoring_topic_arn:
        type: str
        default: ""
        description: >-
          ARN of an SNS topic to which each event is sent. O(evernat.aws.provision#role:main:provision_topic_arn) allows the instances to publish to it.
      monitoring_alarm_topic_arn:
        type: str
        default: ""
        description:
          - ARN of an SNS topic in the cluster's Region, for CloudWatch alarms that also work while all instances are down. Empty for none.
          - The instances publish their health once a minute. The playbook C(site) or the Terraform module creates the alarms.
      monitoring_alarm_cluster:
        type: str
        description: >-
          Value of the dimension C(Cluster) of these metrics. By default, O(evernat.aws.cluster#role:main:cluster_name). Set it only if you create
          the alarms yourself.
      monitoring_cloudwatch_namespace:
        type: str
        default: ""
        description:
          - Namespace of CloudWatch to which the instances send a NAT gateway's metrics once a minute, such as C(BytesOutToDestination). The metrics
            have the names that they have in C(AWS/NATGateway), and the dimension C(NatGatewayId). Empty for none.
          - O(evernat.aws.provision#role:main:provision_cloudwatch_namespace) allows the instances to send them.
          - C(IdleTimeoutCount) is not available. Per-instance counters, such as C(ErrorPortAllocation), are reported for each of its egress IPs.
      monitoring_cloudwatch_gateways:
        type: dict
        default: {}
        description: >-
          Values of the dimension C(NatGatewayId). The key is the name of an egress IP's preferred instance or, if there is only one egress IP, of the
          cluster. Other keys cause a warning. The default value is the instance's name, or the cluster's with a floating ENI. If you set the ID of your
          former NAT gateway, its alarms need only the new namespace.
      monitoring_pair:
        type: str
        description: Name of the cluster in the events. By default, O(evernat.aws.cluster#role:main:cluster_name).
      monitoring_region:
        type: str
        description: AWS region of CloudWatch, and of the topic if its ARN has none. By default, O(evernat.aws.cluster#role:main:cluster_region).
