<!-- SPDX-FileCopyrightText: evernat.aws contributors -->
<!-- SPDX-License-Identifier: GPL-3.0-or-later -->
<pacemaker-result api-version="2.38" request="crm_mon -1 --output-as=xml">
  <summary>
    <stack type="corosync" pacemakerd-state="running"/>
    <current_dc present="true" version="3.0.0-3.0.0" name="nat-b" id="2" with_quorum="true" mixed_version="false"/>
    <last_update time="Sat Dec 19 22:43:45 2026" origin="nat-a"/>
    <last_change time="Sat Dec 19 22:41:56 2026" user="hacluster" client="hacluster" origin="nat-b"/>
    <nodes_configured number="2"/>
    <resources_configured number="6" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="false" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="nat-a" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.20.0" shutdown="false" expected_up="true" is_dc="false" resources_running="3" type="member"/>
    <node name="nat-b" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.20.0" shutdown="false" expected_up="true" is_dc="true" resources_running="3" type="member"/>
  </nodes>
  <resources>
    <resource id="eip-nat-a" resource_agent="ocf:evernat:eip" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="nat-a" id="1" cached="true"/>
    </resource>
    <clone id="watch-nat-a-clone" multi_state="false" unique="false" maintenance="false" managed="true" disabled="false" failed="false" failure_ignored="false">
      <resource id="watch-nat-a" resource_agent="ocf:evernat:watch" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="nat-b" id="2" cached="true"/>
      </resource>
      <resource id="watch-nat-a" resource_agent="ocf:evernat:watch" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="nat-a" id="1" cached="true"/>
      </resource>
    </clone>
    <resource id="eip-nat-b" resource_agent="ocf:evernat:eip" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="nat-b" id="2" cached="true"/>
    </resource>
    <clone id="watch-nat-b-clone" multi_state="false" unique="false" maintenance="false" managed="true" disabled="false" failed="false" failure_ignored="false">
      <resource id="watch-nat-b" resource_agent="ocf:evernat:watch" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="nat-b" id="2" cached="true"/>
      </resource>
      <resource id="watch-nat-b" resource_agent="ocf:evernat:watch" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="nat-a" id="1" cached="true"/>
      </resource>
    </clone>
  </resources>
  <node_attributes>
    <node name="nat-a">
      <attribute name="barred-nat-a" value="0"/>
      <attribute name="barred-nat-b" value="1"/>
      <attribute name="replica-nat-a" value="1"/>
      <attribute name="replica-nat-b" value="1"/>
      <attribute name="wanted-nat-a" value="0"/>
    </node>
    <node name="nat-b">
      <attribute name="barred-nat-a" value="1"/>
      <attribute name="barred-nat-b" value="0"/>
      <attribute name="replica-nat-a" value="1"/>
      <attribute name="replica-nat-b" value="1"/>
      <attribute name="wanted-nat-b" value="0"/>
    </node>
  </node_attributes>
  <node_history>
    <node name="nat-b">
      <resource_history id="watch-nat-a" orphan="false" migration-threshold="1000000">
        <operation_history call="21" task="start" rc="0" rc_text="OK" last-rc-change="Sat Dec 19 22:41:57 2026" exec-time="1092ms" queue-time="0ms"/>
        <operation_history call="24" task="monitor" rc="0" rc_text="OK" interval="5000ms" last-rc-change="Sat Dec 19 22:41:59 2026" exec-time="2784ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="eip-nat-b" orphan="false" migration-threshold="1000000">
        <operation_history call="20" task="start" rc="0" rc_text="OK" last-rc-change="Sat Dec 19 22:41:57 2026" exec-time="2123ms" queue-time="0ms"/>
        <operation_history call="25" task="monitor" rc="0" rc_text="OK" interval="5000ms" last-rc-change="Sat Dec 19 22:41:59 2026" exec-time="1871ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="watch-nat-b" orphan="false" migration-threshold="1000000">
        <operation_history call="27" task="start" rc="0" rc_text="OK" last-rc-change="Sat Dec 19 22:42:02 2026" exec-time="1332ms" queue-time="0ms"/>
        <operation_history call="30" task="monitor" rc="0" rc_text="OK" interval="5000ms" last-rc-change="Sat Dec 19 22:42:03 2026" exec-time="444ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="nat-a">
      <resource_history id="eip-nat-a" orphan="false" migration-threshold="1000000">
        <operation_history call="16" task="start" rc="0" rc_text="OK" last-rc-change="Sat Dec 19 22:41:57 2026" exec-time="2183ms" queue-time="0ms"/>
        <operation_history call="20" task="monitor" rc="0" rc_text="OK" interval="5000ms" last-rc-change="Sat Dec 19 22:41:59 2026" exec-time="2242ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="watch-nat-a" orphan="false" migration-threshold="1000000">
        <operation_history call="17" task="start" rc="0" rc_text="OK" last-rc-change="Sat Dec 19 22:41:57 2026" exec-time="1072ms" queue-time="0ms"/>
        <operation_history call="21" task="monitor" rc="0" rc_text="OK" interval="5000ms" last-rc-change="Sat Dec 19 22:41:59 2026" exec-time="1116ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="watch-nat-b" orphan="false" migration-threshold="1000000">
        <operation_history call="29" task="start" rc="0" rc_text="OK" last-rc-change="Sat Dec 19 22:42:02 2026" exec-time="875ms" queue-time="0ms"/>
        <operation_history call="31" task="monitor" rc="0" rc_text="OK" interval="5000ms" last-rc-change="Sat Dec 19 22:42:03 2026" exec-time="363ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <bans>
    <ban id="eip-nat-b-not-where-barred-rule" resource="eip-nat-b" node="nat-a" weight="-1000000" promoted-only="false" master_only="false"/>
    <ban id="eip-nat-a-not-where-barred-rule" resource="eip-nat-a" node="nat-b" weight="-1000000" promoted-only="false" master_only="false"/>
  </bans>
  <status code="0" message="OK"/>
</pacemaker-result>
