<!-- SPDX-FileCopyrightText: evernat.aws contributors -->
<!-- SPDX-License-Identifier: GPL-3.0-or-later -->
<cib crm_feature_set="3.20.0" validate-with="pacemaker-4.0" epoch="6" num_updates="46" admin_epoch="0" cib-last-written="Thu Dec 17 22:42:15 2026" update-origin="nat-a" update-client="hacluster" update-user="hacluster" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="evernat-options">
        <nvpair id="evernat-options-cluster-recheck-interval" name="cluster-recheck-interval" value="60s"/>
        <nvpair id="evernat-options-dc-deadtime" name="dc-deadtime" value="2s"/>
        <nvpair id="evernat-options-no-quorum-policy" name="no-quorum-policy" value="stop"/>
        <nvpair id="evernat-options-start-failure-is-fatal" name="start-failure-is-fatal" value="false"/>
        <nvpair id="evernat-options-stonith-enabled" name="stonith-enabled" value="false"/>
        <nvpair id="evernat-options-transition-delay" name="transition-delay" value="50ms"/>
      </cluster_property_set>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="3.0.0-3.0.0"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="nat"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="nat-a"/>
      <node id="2" uname="nat-b"/>
    </nodes>
    <resources>
      <primitive id="eni" class="ocf" provider="evernat" type="eni">
        <instance_attributes id="eni-params">
          <nvpair id="eni-params-interface_id" name="interface_id" value="eni-4a2eee8d5d4b30a4f"/>
          <nvpair id="eni-params-mac_address" name="mac_address" value="02:00:00:26:61:18"/>
          <nvpair id="eni-params-private_ip" name="private_ip" value="10.0.1.100"/>
          <nvpair id="eni-params-subnet" name="subnet" value="10.0.1.0/24"/>
          <nvpair id="eni-params-region" name="region" value="eu-west-1"/>
          <nvpair id="eni-params-device_index" name="device_index" value="1"/>
          <nvpair id="eni-params-detach_grace" name="detach_grace" value="5"/>
          <nvpair id="eni-params-holddown" name="holddown" value="10"/>
          <nvpair id="eni-params-route_table" name="route_table" value="100"/>
          <nvpair id="eni-params-rule_priority" name="rule_priority" value="100"/>
          <nvpair id="eni-params-data_path" name="data_path" value="/usr/local/sbin/evernat-router"/>
          <nvpair id="eni-params-repair" name="repair" value="true"/>
          <nvpair id="eni-params-replication" name="replication" value="true"/>
        </instance_attributes>
        <meta_attributes id="eni-meta">
          <nvpair id="eni-meta-multiple-active" name="multiple-active" value="stop_unexpected"/>
          <nvpair id="eni-meta-resource-stickiness" name="resource-stickiness" value="1000"/>
          <nvpair id="eni-meta-migration-threshold" name="migration-threshold" value="3"/>
          <nvpair id="eni-meta-failure-timeout" name="failure-timeout" value="60s"/>
        </meta_attributes>
        <operations>
          <op id="eni-start" name="start" interval="0s" timeout="180s"/>
          <op id="eni-stop" name="stop" interval="0s" timeout="60s"/>
          <op id="eni-monitor" name="monitor" interval="5s" timeout="20s"/>
        </operations>
      </primitive>
      <clone id="watch-clone">
        <primitive id="watch" class="ocf" provider="evernat" type="watch">
          <instance_attributes id="watch-params">
            <nvpair id="watch-params-data_path" name="data_path" value="/usr/local/sbin/evernat-router"/>
            <nvpair id="watch-params-repair" name="repair" value="true"/>
            <nvpair id="watch-params-interface_id" name="interface_id" value="eni-4a2eee8d5d4b30a4f"/>
            <nvpair id="watch-params-check_interval" name="check_interval" value="20"/>
            <nvpair id="watch-params-elastic_ip" name="elastic_ip" value="eipalloc-bef48ae69204d04db"/>
            <nvpair id="watch-params-security_groups" name="security_groups" value="sg-485e3c2e7ef637dd2"/>
            <nvpair id="watch-params-route_tables" name="route_tables" value="rtb-323f532ef5860269f"/>
            <nvpair id="watch-params-hosts" name="hosts" value="10.0.1.4,10.0.1.5"/>
            <nvpair id="watch-params-patience_ms" name="patience_ms" value="1200"/>
            <nvpair id="watch-params-replication" name="replication" value="true"/>
            <nvpair id="watch-params-mac_address" name="mac_address" value="02:00:00:26:61:18"/>
            <nvpair id="watch-params-private_ip" name="private_ip" value="10.0.1.100"/>
            <nvpair id="watch-params-region" name="region" value="eu-west-1"/>
          </instance_attributes>
          <meta_attributes id="watch-meta">
            <nvpair id="watch-meta-failure-timeout" name="failure-timeout" value="60s"/>
          </meta_attributes>
          <operations>
            <op id="watch-start" name="start" interval="0s" timeout="20s"/>
            <op id="watch-stop" name="stop" interval="0s" timeout="20s"/>
            <op id="watch-monitor" name="monitor" interval="5s" timeout="20s"/>
          </operations>
        </primitive>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="eni-not-where-barred" rsc="eni">
        <rule id="eni-not-where-barred-rule" score="-INFINITY">
          <expression id="eni-not-where-barred-expr" attribute="barred" operation="eq" value="1"/>
          <rule id="eni-not-where-barred-unless" score="0" boolean-op="or">
            <expression id="eni-not-where-barred-undefined" attribute="wanted" operation="not_defined"/>
            <expression id="eni-not-where-barred-unwanted" attribute="wanted" operation="ne" value="1"/>
          </rule>
        </rule>
      </rsc_location>
      <rsc_location id="eni-where-wanted" rsc="eni">
        <rule id="eni-where-wanted-rule" boolean-op="and" score="2004">
          <expression id="eni-where-wanted-expr" attribute="wanted" operation="eq" value="1"/>
          <expression id="eni-where-wanted-unfailed" attribute="fail-count-eni#start_0" operation="not_defined"/>
        </rule>
      </rsc_location>
    </constraints>
    <alerts>
      <alert id="evernat" path="/usr/local/bin/evernat">
        <select>
          <select_nodes/>
          <select_fencing/>
          <select_resources/>
        </select>
        <meta_attributes id="evernat-meta">
          <nvpair id="evernat-meta-timeout" name="timeout" value="15s"/>
        </meta_attributes>
      </alert>
    </alerts>
  </configuration>
  <status>
    <node_state id="1" uname="nat-a" in_ccm="1797547314" crmd="1797547314" crm-debug-origin="controld_update_resource_history" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="eni" class="ocf" provider="evernat" type="eni">
            <lrm_rsc_op id="eni_last_0" operation_key="eni_start_0" operation="start" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="5:1:0:a7e97d0a-642d-4606-85c1-65f9222586f1" transition-magic="0:0;5:1:0:a7e97d0a-642d-4606-85c1-65f9222586f1" exit-reason="" on_node="nat-a" call-id="12" rc-code="0" op-status="0" interval="0" last-rc-change="1797547336" exec-time="3325" queue-time="0" op-digest="50c1c0b9d6744682a682ac28b037350c" op-force-restart="  rule_priority route_table gateway region subnet private_ip mac_address interface_id  " op-restart-digest="5b56b2d426685464893c7e6574b85cfe"/>
            <lrm_rsc_op id="eni_monitor_5000" operation_key="eni_monitor_5000" operation="monitor" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="3:2:0:a7e97d0a-642d-4606-85c1-65f9222586f1" transition-magic="0:0;3:2:0:a7e97d0a-642d-4606-85c1-65f9222586f1" exit-reason="" on_node="nat-a" call-id="16" rc-code="0" op-status="0" interval="5000" last-rc-change="1797547394" exec-time="0" queue-time="0" op-digest="cff42fd86c3c840c1ecc26e7b4ae5e35"/>
            <lrm_rsc_op id="eni_last_failure_0" operation_key="eni_monitor_5000" operation="monitor" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="3:2:0:a7e97d0a-642d-4606-85c1-65f9222586f1" transition-magic="0:190;3:2:0:a7e97d0a-642d-4606-85c1-65f9222586f1" exit-reason="0.0.0.0/0 of rtb-323f532ef5860269f is missing, and should lead to the interface" on_node="nat-a" call-id="16" rc-code="190" op-status="0" interval="5000" last-rc-change="1797547345" exec-time="0" queue-time="0" op-digest="cff42fd86c3c840c1ecc26e7b4ae5e35"/>
          </lrm_resource>
          <lrm_resource id="watch" class="ocf" provider="evernat" type="watch">
            <lrm_rsc_op id="watch_last_0" operation_key="watch_start_0" operation="start" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="9:1:0:a7e97d0a-642d-4606-85c1-65f9222586f1" transition-magic="0:0;9:1:0:a7e97d0a-642d-4606-85c1-65f9222586f1" exit-reason="" on_node="nat-a" call-id="13" rc-code="0" op-status="0" interval="0" last-rc-change="1797547336" exec-time="746" queue-time="0" op-digest="a5209c30f583d32e7eddc016f92a86bf" op-force-restart="  attribute region private_ip mac_address  " op-restart-digest="5656b9d30699554dbc786dc5fa5528f2"/>
            <lrm_rsc_op id="watch_monitor_5000" operation_key="watch_monitor_5000" operation="monitor" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="6:2:0:a7e97d0a-642d-4606-85c1-65f9222586f1" transition-magic="0:0;6:2:0:a7e97d0a-642d-4606-85c1-65f9222586f1" exit-reason="" on_node="nat-a" call-id="17" rc-code="0" op-status="0" interval="5000" last-rc-change="1797547339" exec-time="807" queue-time="10" op-digest="30dd8f34c110136924daf802aeb965b4"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.20.0"/>
          <nvpair id="status-1-replica" name="replica" value="1"/>
          <nvpair id="status-1-barred" name="barred" value="0"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="2" uname="nat-b" in_ccm="1797547314" crmd="1797547315" crm-debug-origin="controld_update_resource_history" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="eni" class="ocf" provider="evernat" type="eni">
            <lrm_rsc_op id="eni_last_0" operation_key="eni_monitor_0" operation="monitor" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="3:1:7:a7e97d0a-642d-4606-85c1-65f9222586f1" transition-magic="0:7;3:1:7:a7e97d0a-642d-4606-85c1-65f9222586f1" exit-reason="" on_node="nat-b" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1797547335" exec-time="110" queue-time="0" op-digest="50c1c0b9d6744682a682ac28b037350c" op-force-restart="  rule_priority route_table gateway region subnet private_ip mac_address interface_id  " op-restart-digest="5b56b2d426685464893c7e6574b85cfe"/>
          </lrm_resource>
          <lrm_resource id="watch" class="ocf" provider="evernat" type="watch">
            <lrm_rsc_op id="watch_last_0" operation_key="watch_start_0" operation="start" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="7:1:0:a7e97d0a-642d-4606-85c1-65f9222586f1" transition-magic="0:0;7:1:0:a7e97d0a-642d-4606-85c1-65f9222586f1" exit-reason="" on_node="nat-b" call-id="11" rc-code="0" op-status="0" interval="0" last-rc-change="1797547336" exec-time="587" queue-time="0" op-digest="a5209c30f583d32e7eddc016f92a86bf" op-force-restart="  attribute region private_ip mac_address  " op-restart-digest="5656b9d30699554dbc786dc5fa5528f2"/>
            <lrm_rsc_op id="watch_monitor_5000" operation_key="watch_monitor_5000" operation="monitor" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="9:2:0:a7e97d0a-642d-4606-85c1-65f9222586f1" transition-magic="0:0;9:2:0:a7e97d0a-642d-4606-85c1-65f9222586f1" exit-reason="" on_node="nat-b" call-id="13" rc-code="0" op-status="0" interval="5000" last-rc-change="1797547339" exec-time="727" queue-time="0" op-digest="30dd8f34c110136924daf802aeb965b4"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.20.0"/>
          <nvpair id="status-2-replica" name="replica" value="1"/>
          <nvpair id="status-2-barred" name="barred" value="1"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
  </status>
</cib>
