<!-- SPDX-FileCopyrightText: evernat.aws contributors -->
<!-- SPDX-License-Identifier: GPL-3.0-or-later -->
<pacemaker-result api-version="2.38" request="crm_mon -1 --output-as=xml">
  <summary>
    <stack type="corosync" pacemakerd-state="running"/>
    <current_dc present="true" version="3.0.0-3.0.0" name="nat-a" id="1" with_quorum="true" mixed_version="false"/>
    <last_update time="Thu Dec 17 22:43:43 2026" origin="nat-a"/>
    <last_change time="Thu Dec 17 22:42:15 2026" user="hacluster" client="hacluster" origin="nat-a"/>
    <nodes_configured number="2"/>
    <resources_configured number="3" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="false" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="nat-a" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.20.0" shutdown="false" expected_up="true" is_dc="true" resources_running="2" type="member"/>
    <node name="nat-b" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.20.0" shutdown="false" expected_up="true" is_dc="false" resources_running="1" type="member"/>
  </nodes>
  <resources>
    <resource id="eni" resource_agent="ocf:evernat:eni" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="nat-a" id="1" cached="true"/>
    </resource>
    <clone id="watch-clone" multi_state="false" unique="false" maintenance="false" managed="true" disabled="false" failed="false" failure_ignored="false">
      <resource id="watch" resource_agent="ocf:evernat:watch" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="nat-a" id="1" cached="true"/>
      </resource>
      <resource id="watch" resource_agent="ocf:evernat:watch" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="nat-b" id="2" cached="true"/>
      </resource>
    </clone>
  </resources>
  <node_attributes>
    <node name="nat-a">
      <attribute name="barred" value="0"/>
      <attribute name="replica" value="1"/>
    </node>
    <node name="nat-b">
      <attribute name="barred" value="1"/>
      <attribute name="replica" value="1"/>
    </node>
  </node_attributes>
  <node_history>
    <node name="nat-a">
      <resource_history id="eni" orphan="false" migration-threshold="3">
        <operation_history call="12" task="start" rc="0" rc_text="OK" last-rc-change="Thu Dec 17 22:42:16 2026" exec-time="3325ms" queue-time="0ms"/>
        <operation_history call="16" task="monitor" rc="190" rc_text="Service is active but might fail soon" interval="5000ms" last-rc-change="Thu Dec 17 22:42:25 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="16" task="monitor" rc="0" rc_text="OK" interval="5000ms" last-rc-change="Thu Dec 17 22:43:14 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="watch" orphan="false" migration-threshold="1000000">
        <operation_history call="13" task="start" rc="0" rc_text="OK" last-rc-change="Thu Dec 17 22:42:16 2026" exec-time="746ms" queue-time="0ms"/>
        <operation_history call="17" task="monitor" rc="0" rc_text="OK" interval="5000ms" last-rc-change="Thu Dec 17 22:42:19 2026" exec-time="807ms" queue-time="10ms"/>
      </resource_history>
    </node>
    <node name="nat-b">
      <resource_history id="watch" orphan="false" migration-threshold="1000000">
        <operation_history call="11" task="start" rc="0" rc_text="OK" last-rc-change="Thu Dec 17 22:42:16 2026" exec-time="587ms" queue-time="0ms"/>
        <operation_history call="13" task="monitor" rc="0" rc_text="OK" interval="5000ms" last-rc-change="Thu Dec 17 22:42:19 2026" exec-time="727ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <bans>
    <ban id="eni-not-where-barred-rule" resource="eni" node="nat-b" weight="-1000000" promoted-only="false" master_only="false"/>
  </bans>
  <status code="0" message="OK"/>
</pacemaker-result>
