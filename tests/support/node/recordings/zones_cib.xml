<!-- SPDX-FileCopyrightText: evernat.aws contributors -->
<!-- SPDX-License-Identifier: GPL-3.0-or-later -->
<cib crm_feature_set="3.20.0" validate-with="pacemaker-4.0" epoch="6" num_updates="78" admin_epoch="0" cib-last-written="Sat Dec 19 22:41:56 2026" update-origin="nat-b" update-client="hacluster" update-user="hacluster" have-quorum="1" dc-uuid="2">
  <configuration>
    <crm_config>
      <cluster_property_set id="evernat-options">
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
      <primitive id="eip-nat-a" class="ocf" provider="evernat" type="eip">
        <instance_attributes id="eip-nat-a-params">
          <nvpair id="eip-nat-a-params-region" name="region" value="eu-west-1"/>
          <nvpair id="eip-nat-a-params-route_table" name="route_table" value="100"/>
          <nvpair id="eip-nat-a-params-rule_priority" name="rule_priority" value="100"/>
          <nvpair id="eip-nat-a-params-data_path" name="data_path" value="/usr/local/sbin/evernat-router"/>
          <nvpair id="eip-nat-a-params-repair" name="repair" value="true"/>
          <nvpair id="eip-nat-a-params-replication" name="replication" value="true"/>
          <nvpair id="eip-nat-a-params-allocation_id" name="allocation_id" value="eipalloc-4676664a79d52f21f"/>
          <nvpair id="eip-nat-a-params-public_ip" name="public_ip" value="198.51.100.1"/>
          <nvpair id="eip-nat-a-params-route_tables" name="route_tables" value="rtb-70d3f7e9a7ca02df2"/>
          <nvpair id="eip-nat-a-params-mark" name="mark" value="70"/>
        </instance_attributes>
        <instance_attributes id="eip-nat-a-on-nat-a">
          <rule id="eip-nat-a-on-nat-a-rule" score="INFINITY">
            <expression id="eip-nat-a-on-nat-a-expr" attribute="#uname" operation="eq" value="nat-a"/>
          </rule>
          <nvpair id="eip-nat-a-on-nat-a-interface_id" name="interface_id" value="eni-a44ac7bed153431de"/>
          <nvpair id="eip-nat-a-on-nat-a-mac_address" name="mac_address" value="02:00:00:55:60:cc"/>
          <nvpair id="eip-nat-a-on-nat-a-private_ip" name="private_ip" value="10.0.1.4"/>
          <nvpair id="eip-nat-a-on-nat-a-peer_ip" name="peer_ip" value="10.0.101.4"/>
          <nvpair id="eip-nat-a-on-nat-a-subnet" name="subnet" value="10.0.1.0/24"/>
        </instance_attributes>
        <instance_attributes id="eip-nat-a-on-nat-b">
          <rule id="eip-nat-a-on-nat-b-rule" score="INFINITY">
            <expression id="eip-nat-a-on-nat-b-expr" attribute="#uname" operation="eq" value="nat-b"/>
          </rule>
          <nvpair id="eip-nat-a-on-nat-b-interface_id" name="interface_id" value="eni-50ac19662baf15d14"/>
          <nvpair id="eip-nat-a-on-nat-b-mac_address" name="mac_address" value="02:00:00:aa:f9:38"/>
          <nvpair id="eip-nat-a-on-nat-b-private_ip" name="private_ip" value="10.0.101.4"/>
          <nvpair id="eip-nat-a-on-nat-b-peer_ip" name="peer_ip" value="10.0.1.4"/>
          <nvpair id="eip-nat-a-on-nat-b-subnet" name="subnet" value="10.0.101.0/24"/>
        </instance_attributes>
        <meta_attributes id="eip-nat-a-meta">
          <nvpair id="eip-nat-a-meta-multiple-active" name="multiple-active" value="stop_unexpected"/>
          <nvpair id="eip-nat-a-meta-allow-migrate" name="allow-migrate" value="true"/>
          <nvpair id="eip-nat-a-meta-resource-stickiness" name="resource-stickiness" value="1000"/>
          <nvpair id="eip-nat-a-meta-failure-timeout" name="failure-timeout" value="60s"/>
        </meta_attributes>
        <operations>
          <op id="eip-nat-a-start" name="start" interval="0s" timeout="180s"/>
          <op id="eip-nat-a-stop" name="stop" interval="0s" timeout="60s"/>
          <op id="eip-nat-a-monitor" name="monitor" interval="5s" timeout="20s"/>
          <op id="eip-nat-a-migrate-to" name="migrate_to" interval="0s" timeout="20s"/>
          <op id="eip-nat-a-migrate-from" name="migrate_from" interval="0s" timeout="180s"/>
        </operations>
      </primitive>
      <clone id="watch-nat-a-clone">
        <primitive id="watch-nat-a" class="ocf" provider="evernat" type="watch">
          <instance_attributes id="watch-nat-a-params">
            <nvpair id="watch-nat-a-params-data_path" name="data_path" value="/usr/local/sbin/evernat-router"/>
            <nvpair id="watch-nat-a-params-repair" name="repair" value="true"/>
            <nvpair id="watch-nat-a-params-check_interval" name="check_interval" value="300"/>
            <nvpair id="watch-nat-a-params-security_groups" name="security_groups" value="sg-7dc029bfd7c5b4c17"/>
            <nvpair id="watch-nat-a-params-hosts" name="hosts" value="10.0.1.6,10.0.101.6"/>
            <nvpair id="watch-nat-a-params-patience_ms" name="patience_ms" value="1200"/>
            <nvpair id="watch-nat-a-params-replication" name="replication" value="true"/>
            <nvpair id="watch-nat-a-params-region" name="region" value="eu-west-1"/>
            <nvpair id="watch-nat-a-params-attribute" name="attribute" value="barred-nat-a"/>
            <nvpair id="watch-nat-a-params-elastic_ip" name="elastic_ip" value="eipalloc-4676664a79d52f21f"/>
            <nvpair id="watch-nat-a-params-public_ip" name="public_ip" value="198.51.100.1"/>
            <nvpair id="watch-nat-a-params-route_tables" name="route_tables" value="rtb-70d3f7e9a7ca02df2"/>
          </instance_attributes>
          <instance_attributes id="watch-nat-a-on-nat-a">
            <rule id="watch-nat-a-on-nat-a-rule" score="INFINITY">
              <expression id="watch-nat-a-on-nat-a-expr" attribute="#uname" operation="eq" value="nat-a"/>
            </rule>
            <nvpair id="watch-nat-a-on-nat-a-interface_id" name="interface_id" value="eni-a44ac7bed153431de"/>
            <nvpair id="watch-nat-a-on-nat-a-mac_address" name="mac_address" value="02:00:00:55:60:cc"/>
            <nvpair id="watch-nat-a-on-nat-a-private_ip" name="private_ip" value="10.0.1.4"/>
            <nvpair id="watch-nat-a-on-nat-a-peer_ip" name="peer_ip" value="10.0.101.4"/>
            <nvpair id="watch-nat-a-on-nat-a-home_after" name="home_after" value="300"/>
          </instance_attributes>
          <instance_attributes id="watch-nat-a-on-nat-b">
            <rule id="watch-nat-a-on-nat-b-rule" score="INFINITY">
              <expression id="watch-nat-a-on-nat-b-expr" attribute="#uname" operation="eq" value="nat-b"/>
            </rule>
            <nvpair id="watch-nat-a-on-nat-b-interface_id" name="interface_id" value="eni-50ac19662baf15d14"/>
            <nvpair id="watch-nat-a-on-nat-b-mac_address" name="mac_address" value="02:00:00:aa:f9:38"/>
            <nvpair id="watch-nat-a-on-nat-b-private_ip" name="private_ip" value="10.0.101.4"/>
            <nvpair id="watch-nat-a-on-nat-b-peer_ip" name="peer_ip" value="10.0.1.4"/>
            <nvpair id="watch-nat-a-on-nat-b-home_after" name="home_after" value="0"/>
          </instance_attributes>
          <meta_attributes id="watch-nat-a-meta">
            <nvpair id="watch-nat-a-meta-failure-timeout" name="failure-timeout" value="60s"/>
          </meta_attributes>
          <operations>
            <op id="watch-nat-a-start" name="start" interval="0s" timeout="20s"/>
            <op id="watch-nat-a-stop" name="stop" interval="0s" timeout="20s"/>
            <op id="watch-nat-a-monitor" name="monitor" interval="5s" timeout="20s"/>
          </operations>
        </primitive>
      </clone>
      <primitive id="eip-nat-b" class="ocf" provider="evernat" type="eip">
        <instance_attributes id="eip-nat-b-params">
          <nvpair id="eip-nat-b-params-region" name="region" value="eu-west-1"/>
          <nvpair id="eip-nat-b-params-route_table" name="route_table" value="100"/>
          <nvpair id="eip-nat-b-params-rule_priority" name="rule_priority" value="100"/>
          <nvpair id="eip-nat-b-params-data_path" name="data_path" value="/usr/local/sbin/evernat-router"/>
          <nvpair id="eip-nat-b-params-repair" name="repair" value="true"/>
          <nvpair id="eip-nat-b-params-replication" name="replication" value="true"/>
          <nvpair id="eip-nat-b-params-allocation_id" name="allocation_id" value="eipalloc-dc1c19b1ac72acb95"/>
          <nvpair id="eip-nat-b-params-public_ip" name="public_ip" value="198.51.100.2"/>
          <nvpair id="eip-nat-b-params-route_tables" name="route_tables" value="rtb-235e5ce7be96bcf76"/>
          <nvpair id="eip-nat-b-params-mark" name="mark" value="71"/>
        </instance_attributes>
        <instance_attributes id="eip-nat-b-on-nat-a">
          <rule id="eip-nat-b-on-nat-a-rule" score="INFINITY">
            <expression id="eip-nat-b-on-nat-a-expr" attribute="#uname" operation="eq" value="nat-a"/>
          </rule>
          <nvpair id="eip-nat-b-on-nat-a-interface_id" name="interface_id" value="eni-a44ac7bed153431de"/>
          <nvpair id="eip-nat-b-on-nat-a-mac_address" name="mac_address" value="02:00:00:55:60:cc"/>
          <nvpair id="eip-nat-b-on-nat-a-private_ip" name="private_ip" value="10.0.1.5"/>
          <nvpair id="eip-nat-b-on-nat-a-peer_ip" name="peer_ip" value="10.0.101.5"/>
          <nvpair id="eip-nat-b-on-nat-a-subnet" name="subnet" value="10.0.1.0/24"/>
        </instance_attributes>
        <instance_attributes id="eip-nat-b-on-nat-b">
          <rule id="eip-nat-b-on-nat-b-rule" score="INFINITY">
            <expression id="eip-nat-b-on-nat-b-expr" attribute="#uname" operation="eq" value="nat-b"/>
          </rule>
          <nvpair id="eip-nat-b-on-nat-b-interface_id" name="interface_id" value="eni-50ac19662baf15d14"/>
          <nvpair id="eip-nat-b-on-nat-b-mac_address" name="mac_address" value="02:00:00:aa:f9:38"/>
          <nvpair id="eip-nat-b-on-nat-b-private_ip" name="private_ip" value="10.0.101.5"/>
          <nvpair id="eip-nat-b-on-nat-b-peer_ip" name="peer_ip" value="10.0.1.5"/>
          <nvpair id="eip-nat-b-on-nat-b-subnet" name="subnet" value="10.0.101.0/24"/>
        </instance_attributes>
        <meta_attributes id="eip-nat-b-meta">
          <nvpair id="eip-nat-b-meta-multiple-active" name="multiple-active" value="stop_unexpected"/>
          <nvpair id="eip-nat-b-meta-allow-migrate" name="allow-migrate" value="true"/>
          <nvpair id="eip-nat-b-meta-resource-stickiness" name="resource-stickiness" value="1000"/>
          <nvpair id="eip-nat-b-meta-failure-timeout" name="failure-timeout" value="60s"/>
        </meta_attributes>
        <operations>
          <op id="eip-nat-b-start" name="start" interval="0s" timeout="180s"/>
          <op id="eip-nat-b-stop" name="stop" interval="0s" timeout="60s"/>
          <op id="eip-nat-b-monitor" name="monitor" interval="5s" timeout="20s"/>
          <op id="eip-nat-b-migrate-to" name="migrate_to" interval="0s" timeout="20s"/>
          <op id="eip-nat-b-migrate-from" name="migrate_from" interval="0s" timeout="180s"/>
        </operations>
      </primitive>
      <clone id="watch-nat-b-clone">
        <primitive id="watch-nat-b" class="ocf" provider="evernat" type="watch">
          <instance_attributes id="watch-nat-b-params">
            <nvpair id="watch-nat-b-params-data_path" name="data_path" value="/usr/local/sbin/evernat-router"/>
            <nvpair id="watch-nat-b-params-repair" name="repair" value="true"/>
            <nvpair id="watch-nat-b-params-check_interval" name="check_interval" value="300"/>
            <nvpair id="watch-nat-b-params-security_groups" name="security_groups" value="sg-7dc029bfd7c5b4c17"/>
            <nvpair id="watch-nat-b-params-hosts" name="hosts" value="10.0.1.6,10.0.101.6"/>
            <nvpair id="watch-nat-b-params-patience_ms" name="patience_ms" value="1200"/>
            <nvpair id="watch-nat-b-params-replication" name="replication" value="true"/>
            <nvpair id="watch-nat-b-params-region" name="region" value="eu-west-1"/>
            <nvpair id="watch-nat-b-params-attribute" name="attribute" value="barred-nat-b"/>
            <nvpair id="watch-nat-b-params-elastic_ip" name="elastic_ip" value="eipalloc-dc1c19b1ac72acb95"/>
            <nvpair id="watch-nat-b-params-public_ip" name="public_ip" value="198.51.100.2"/>
            <nvpair id="watch-nat-b-params-route_tables" name="route_tables" value="rtb-235e5ce7be96bcf76"/>
          </instance_attributes>
          <instance_attributes id="watch-nat-b-on-nat-a">
            <rule id="watch-nat-b-on-nat-a-rule" score="INFINITY">
              <expression id="watch-nat-b-on-nat-a-expr" attribute="#uname" operation="eq" value="nat-a"/>
            </rule>
            <nvpair id="watch-nat-b-on-nat-a-interface_id" name="interface_id" value="eni-a44ac7bed153431de"/>
            <nvpair id="watch-nat-b-on-nat-a-mac_address" name="mac_address" value="02:00:00:55:60:cc"/>
            <nvpair id="watch-nat-b-on-nat-a-private_ip" name="private_ip" value="10.0.1.5"/>
            <nvpair id="watch-nat-b-on-nat-a-peer_ip" name="peer_ip" value="10.0.101.5"/>
            <nvpair id="watch-nat-b-on-nat-a-home_after" name="home_after" value="0"/>
          </instance_attributes>
          <instance_attributes id="watch-nat-b-on-nat-b">
            <rule id="watch-nat-b-on-nat-b-rule" score="INFINITY">
              <expression id="watch-nat-b-on-nat-b-expr" attribute="#uname" operation="eq" value="nat-b"/>
            </rule>
            <nvpair id="watch-nat-b-on-nat-b-interface_id" name="interface_id" value="eni-50ac19662baf15d14"/>
            <nvpair id="watch-nat-b-on-nat-b-mac_address" name="mac_address" value="02:00:00:aa:f9:38"/>
            <nvpair id="watch-nat-b-on-nat-b-private_ip" name="private_ip" value="10.0.101.5"/>
            <nvpair id="watch-nat-b-on-nat-b-peer_ip" name="peer_ip" value="10.0.1.5"/>
            <nvpair id="watch-nat-b-on-nat-b-home_after" name="home_after" value="300"/>
          </instance_attributes>
          <meta_attributes id="watch-nat-b-meta">
            <nvpair id="watch-nat-b-meta-failure-timeout" name="failure-timeout" value="60s"/>
          </meta_attributes>
          <operations>
            <op id="watch-nat-b-start" name="start" interval="0s" timeout="20s"/>
            <op id="watch-nat-b-stop" name="stop" interval="0s" timeout="20s"/>
            <op id="watch-nat-b-monitor" name="monitor" interval="5s" timeout="20s"/>
          </operations>
        </primitive>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="eip-nat-a-not-where-barred" rsc="eip-nat-a">
        <rule id="eip-nat-a-not-where-barred-rule" score="-INFINITY">
          <expression id="eip-nat-a-not-where-barred-expr" attribute="barred-nat-a" operation="eq" value="1"/>
          <rule id="eip-nat-a-not-where-barred-unless" boolean-op="or">
            <expression id="eip-nat-a-not-where-barred-undefined" attribute="wanted-nat-a" operation="not_defined"/>
            <expression id="eip-nat-a-not-where-barred-unwanted" attribute="wanted-nat-a" operation="ne" value="1"/>
          </rule>
        </rule>
      </rsc_location>
      <rsc_location id="eip-nat-a-where-wanted" rsc="eip-nat-a">
        <rule id="eip-nat-a-where-wanted-rule" score="2002">
          <expression id="eip-nat-a-where-wanted-expr" attribute="wanted-nat-a" operation="eq" value="1"/>
        </rule>
      </rsc_location>
      <rsc_location id="eip-nat-a-not-where-it-fails" rsc="eip-nat-a">
        <rule id="eip-nat-a-not-where-it-fails-rule" score="-INFINITY">
          <expression id="eip-nat-a-not-where-it-fails-expr" attribute="fail-count-eip-nat-a#monitor_5000" operation="gte" value="3"/>
        </rule>
      </rsc_location>
      <rsc_location id="eip-nat-a-where-starts-fail-less-than-1" rsc="eip-nat-a">
        <rule id="eip-nat-a-where-starts-fail-less-than-1-rule" boolean-op="or" score="1001">
          <expression id="eip-nat-a-where-starts-fail-less-than-1-none" attribute="fail-count-eip-nat-a#start_0" operation="not_defined"/>
          <expression id="eip-nat-a-where-starts-fail-less-than-1-less" attribute="fail-count-eip-nat-a#start_0" operation="lt" value="1"/>
        </rule>
      </rsc_location>
      <rsc_location id="eip-nat-a-where-starts-fail-less-than-2" rsc="eip-nat-a">
        <rule id="eip-nat-a-where-starts-fail-less-than-2-rule" boolean-op="or" score="1001">
          <expression id="eip-nat-a-where-starts-fail-less-than-2-none" attribute="fail-count-eip-nat-a#start_0" operation="not_defined"/>
          <expression id="eip-nat-a-where-starts-fail-less-than-2-less" attribute="fail-count-eip-nat-a#start_0" operation="lt" value="2"/>
        </rule>
      </rsc_location>
      <rsc_location id="eip-nat-a-where-starts-fail-less-than-3" rsc="eip-nat-a">
        <rule id="eip-nat-a-where-starts-fail-less-than-3-rule" boolean-op="or" score="1001">
          <expression id="eip-nat-a-where-starts-fail-less-than-3-none" attribute="fail-count-eip-nat-a#start_0" operation="not_defined"/>
          <expression id="eip-nat-a-where-starts-fail-less-than-3-less" attribute="fail-count-eip-nat-a#start_0" operation="lt" value="3"/>
        </rule>
      </rsc_location>
      <rsc_location id="eip-nat-a-at-home" rsc="eip-nat-a" node="nat-a" score="1"/>
      <rsc_location id="eip-nat-b-not-where-barred" rsc="eip-nat-b">
        <rule id="eip-nat-b-not-where-barred-rule" score="-INFINITY">
          <expression id="eip-nat-b-not-where-barred-expr" attribute="barred-nat-b" operation="eq" value="1"/>
          <rule id="eip-nat-b-not-where-barred-unless" boolean-op="or">
            <expression id="eip-nat-b-not-where-barred-undefined" attribute="wanted-nat-b" operation="not_defined"/>
            <expression id="eip-nat-b-not-where-barred-unwanted" attribute="wanted-nat-b" operation="ne" value="1"/>
          </rule>
        </rule>
      </rsc_location>
      <rsc_location id="eip-nat-b-where-wanted" rsc="eip-nat-b">
        <rule id="eip-nat-b-where-wanted-rule" score="2002">
          <expression id="eip-nat-b-where-wanted-expr" attribute="wanted-nat-b" operation="eq" value="1"/>
        </rule>
      </rsc_location>
      <rsc_location id="eip-nat-b-not-where-it-fails" rsc="eip-nat-b">
        <rule id="eip-nat-b-not-where-it-fails-rule" score="-INFINITY">
          <expression id="eip-nat-b-not-where-it-fails-expr" attribute="fail-count-eip-nat-b#monitor_5000" operation="gte" value="3"/>
        </rule>
      </rsc_location>
      <rsc_location id="eip-nat-b-where-starts-fail-less-than-1" rsc="eip-nat-b">
        <rule id="eip-nat-b-where-starts-fail-less-than-1-rule" boolean-op="or" score="1001">
          <expression id="eip-nat-b-where-starts-fail-less-than-1-none" attribute="fail-count-eip-nat-b#start_0" operation="not_defined"/>
          <expression id="eip-nat-b-where-starts-fail-less-than-1-less" attribute="fail-count-eip-nat-b#start_0" operation="lt" value="1"/>
        </rule>
      </rsc_location>
      <rsc_location id="eip-nat-b-where-starts-fail-less-than-2" rsc="eip-nat-b">
        <rule id="eip-nat-b-where-starts-fail-less-than-2-rule" boolean-op="or" score="1001">
          <expression id="eip-nat-b-where-starts-fail-less-than-2-none" attribute="fail-count-eip-nat-b#start_0" operation="not_defined"/>
          <expression id="eip-nat-b-where-starts-fail-less-than-2-less" attribute="fail-count-eip-nat-b#start_0" operation="lt" value="2"/>
        </rule>
      </rsc_location>
      <rsc_location id="eip-nat-b-where-starts-fail-less-than-3" rsc="eip-nat-b">
        <rule id="eip-nat-b-where-starts-fail-less-than-3-rule" boolean-op="or" score="1001">
          <expression id="eip-nat-b-where-starts-fail-less-than-3-none" attribute="fail-count-eip-nat-b#start_0" operation="not_defined"/>
          <expression id="eip-nat-b-where-starts-fail-less-than-3-less" attribute="fail-count-eip-nat-b#start_0" operation="lt" value="3"/>
        </rule>
      </rsc_location>
      <rsc_location id="eip-nat-b-at-home" rsc="eip-nat-b" node="nat-b" score="1"/>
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
    <node_state id="2" uname="nat-b" in_ccm="1797720095" crmd="1797720095" crm-debug-origin="controld_update_resource_history" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.20.0"/>
          <nvpair id="status-2-replica-nat-a" name="replica-nat-a" value="1"/>
          <nvpair id="status-2-barred-nat-a" name="barred-nat-a" value="1"/>
          <nvpair id="status-2-wanted-nat-b" name="wanted-nat-b" value="0"/>
          <nvpair id="status-2-barred-nat-b" name="barred-nat-b" value="0"/>
          <nvpair id="status-2-replica-nat-b" name="replica-nat-b" value="1"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="eip-nat-a" class="ocf" provider="evernat" type="eip">
            <lrm_rsc_op id="eip-nat-a_last_0" operation_key="eip-nat-a_monitor_0" operation="monitor" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="5:1:7:9e3a96f3-363f-42e9-b879-9109987fe736" transition-magic="0:7;5:1:7:9e3a96f3-363f-42e9-b879-9109987fe736" exit-reason="" on_node="nat-b" call-id="9" rc-code="7" op-status="0" interval="0" last-rc-change="1797720116" exec-time="163" queue-time="0" op-digest="8a8661a61eeab08bc8225b6be3734eee" op-force-restart="  rule_priority route_table gateway region subnet peer_ip private_ip mac_address interface_id mark public_ip allocation_id  " op-restart-digest="7eefb10083583223ef0d75d02b6e3265"/>
          </lrm_resource>
          <lrm_resource id="watch-nat-a" class="ocf" provider="evernat" type="watch">
            <lrm_rsc_op id="watch-nat-a_last_0" operation_key="watch-nat-a_start_0" operation="start" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="7:3:0:9e3a96f3-363f-42e9-b879-9109987fe736" transition-magic="0:0;7:3:0:9e3a96f3-363f-42e9-b879-9109987fe736" exit-reason="" on_node="nat-b" call-id="21" rc-code="0" op-status="0" interval="0" last-rc-change="1797720117" exec-time="1092" queue-time="0" op-digest="aa1f459a8b19addfebd3fd7ff14d4e50" op-force-restart="  attribute region private_ip mac_address  " op-restart-digest="5546542f99c8996a2274d42ee35d5339"/>
            <lrm_rsc_op id="watch-nat-a_monitor_5000" operation_key="watch-nat-a_monitor_5000" operation="monitor" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="7:4:0:9e3a96f3-363f-42e9-b879-9109987fe736" transition-magic="0:0;7:4:0:9e3a96f3-363f-42e9-b879-9109987fe736" exit-reason="" on_node="nat-b" call-id="24" rc-code="0" op-status="0" interval="5000" last-rc-change="1797720119" exec-time="2784" queue-time="0" op-digest="05cb4581ddb360a1da22ffc4c4b24a91"/>
          </lrm_resource>
          <lrm_resource id="eip-nat-b" class="ocf" provider="evernat" type="eip">
            <lrm_rsc_op id="eip-nat-b_last_0" operation_key="eip-nat-b_start_0" operation="start" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="15:3:0:9e3a96f3-363f-42e9-b879-9109987fe736" transition-magic="0:0;15:3:0:9e3a96f3-363f-42e9-b879-9109987fe736" exit-reason="" on_node="nat-b" call-id="20" rc-code="0" op-status="0" interval="0" last-rc-change="1797720117" exec-time="2123" queue-time="0" op-digest="0511531bcdea5952061bb89a61184b48" op-force-restart="  rule_priority route_table gateway region subnet peer_ip private_ip mac_address interface_id mark public_ip allocation_id  " op-restart-digest="8d5e719091eaa6ca54f7068c5b103973"/>
            <lrm_rsc_op id="eip-nat-b_monitor_5000" operation_key="eip-nat-b_monitor_5000" operation="monitor" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="17:4:0:9e3a96f3-363f-42e9-b879-9109987fe736" transition-magic="0:0;17:4:0:9e3a96f3-363f-42e9-b879-9109987fe736" exit-reason="" on_node="nat-b" call-id="25" rc-code="0" op-status="0" interval="5000" last-rc-change="1797720119" exec-time="1871" queue-time="0" op-digest="8e417c7108dd3d57caebf5cfab35b5b1"/>
          </lrm_resource>
          <lrm_resource id="watch-nat-b" class="ocf" provider="evernat" type="watch">
            <lrm_rsc_op id="watch-nat-b_last_0" operation_key="watch-nat-b_start_0" operation="start" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="20:4:0:9e3a96f3-363f-42e9-b879-9109987fe736" transition-magic="0:0;20:4:0:9e3a96f3-363f-42e9-b879-9109987fe736" exit-reason="" on_node="nat-b" call-id="27" rc-code="0" op-status="0" interval="0" last-rc-change="1797720122" exec-time="1332" queue-time="0" op-digest="fc4c22302dac3a6d7c7af42a83e7397a" op-force-restart="  attribute region private_ip mac_address  " op-restart-digest="46e05684451297979b98665c5b310e26"/>
            <lrm_rsc_op id="watch-nat-b_monitor_5000" operation_key="watch-nat-b_monitor_5000" operation="monitor" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="19:5:0:9e3a96f3-363f-42e9-b879-9109987fe736" transition-magic="0:0;19:5:0:9e3a96f3-363f-42e9-b879-9109987fe736" exit-reason="" on_node="nat-b" call-id="30" rc-code="0" op-status="0" interval="5000" last-rc-change="1797720123" exec-time="444" queue-time="0" op-digest="8dcbe709c1979427aae79531281a7d07"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="1" uname="nat-a" in_ccm="1797720095" crmd="1797720096" crm-debug-origin="controld_update_resource_history" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="eip-nat-a" class="ocf" provider="evernat" type="eip">
            <lrm_rsc_op id="eip-nat-a_last_0" operation_key="eip-nat-a_start_0" operation="start" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="5:3:0:9e3a96f3-363f-42e9-b879-9109987fe736" transition-magic="0:0;5:3:0:9e3a96f3-363f-42e9-b879-9109987fe736" exit-reason="" on_node="nat-a" call-id="16" rc-code="0" op-status="0" interval="0" last-rc-change="1797720117" exec-time="2183" queue-time="0" op-digest="6306dd752f432d070c33a3a82703b5cd" op-force-restart="  rule_priority route_table gateway region subnet peer_ip private_ip mac_address interface_id mark public_ip allocation_id  " op-restart-digest="08aac76d84feb8725ca0a5b4a51624c6"/>
            <lrm_rsc_op id="eip-nat-a_monitor_5000" operation_key="eip-nat-a_monitor_5000" operation="monitor" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="4:4:0:9e3a96f3-363f-42e9-b879-9109987fe736" transition-magic="0:0;4:4:0:9e3a96f3-363f-42e9-b879-9109987fe736" exit-reason="" on_node="nat-a" call-id="20" rc-code="0" op-status="0" interval="5000" last-rc-change="1797720119" exec-time="2242" queue-time="0" op-digest="c4cbff480bc472738ee9445d99083e08"/>
          </lrm_resource>
          <lrm_resource id="watch-nat-a" class="ocf" provider="evernat" type="watch">
            <lrm_rsc_op id="watch-nat-a_last_0" operation_key="watch-nat-a_start_0" operation="start" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="9:3:0:9e3a96f3-363f-42e9-b879-9109987fe736" transition-magic="0:0;9:3:0:9e3a96f3-363f-42e9-b879-9109987fe736" exit-reason="" on_node="nat-a" call-id="17" rc-code="0" op-status="0" interval="0" last-rc-change="1797720117" exec-time="1072" queue-time="0" op-digest="760c5e3d0f1b22ee2b2af97669d085a4" op-force-restart="  attribute region private_ip mac_address  " op-restart-digest="eecf1991bd59631868ff1ae3411627cb"/>
            <lrm_rsc_op id="watch-nat-a_monitor_5000" operation_key="watch-nat-a_monitor_5000" operation="monitor" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="10:4:0:9e3a96f3-363f-42e9-b879-9109987fe736" transition-magic="0:0;10:4:0:9e3a96f3-363f-42e9-b879-9109987fe736" exit-reason="" on_node="nat-a" call-id="21" rc-code="0" op-status="0" interval="5000" last-rc-change="1797720119" exec-time="1116" queue-time="0" op-digest="43ac8fa52c1596a12121c92785deda9a"/>
          </lrm_resource>
          <lrm_resource id="eip-nat-b" class="ocf" provider="evernat" type="eip">
            <lrm_rsc_op id="eip-nat-b_last_0" operation_key="eip-nat-b_monitor_0" operation="monitor" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="1:3:7:9e3a96f3-363f-42e9-b879-9109987fe736" transition-magic="0:7;1:3:7:9e3a96f3-363f-42e9-b879-9109987fe736" exit-reason="" on_node="nat-a" call-id="15" rc-code="7" op-status="0" interval="0" last-rc-change="1797720117" exec-time="267" queue-time="0" op-digest="3fa099cbfc9bbb61f3b8d7b44aac07aa" op-force-restart="  rule_priority route_table gateway region subnet peer_ip private_ip mac_address interface_id mark public_ip allocation_id  " op-restart-digest="91fce29699b89f38b07fa59f4e78496c"/>
          </lrm_resource>
          <lrm_resource id="watch-nat-b" class="ocf" provider="evernat" type="watch">
            <lrm_rsc_op id="watch-nat-b_last_0" operation_key="watch-nat-b_start_0" operation="start" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="18:4:0:9e3a96f3-363f-42e9-b879-9109987fe736" transition-magic="0:0;18:4:0:9e3a96f3-363f-42e9-b879-9109987fe736" exit-reason="" on_node="nat-a" call-id="29" rc-code="0" op-status="0" interval="0" last-rc-change="1797720122" exec-time="875" queue-time="0" op-digest="724f0c2acc0264d719ffbdc42bc6b0c1" op-force-restart="  attribute region private_ip mac_address  " op-restart-digest="bd72ec91aad6f2896c958193ae42d7f1"/>
            <lrm_rsc_op id="watch-nat-b_monitor_5000" operation_key="watch-nat-b_monitor_5000" operation="monitor" crm-debug-origin="controld_update_resource_history" crm_feature_set="3.20.0" transition-key="22:5:0:9e3a96f3-363f-42e9-b879-9109987fe736" transition-magic="0:0;22:5:0:9e3a96f3-363f-42e9-b879-9109987fe736" exit-reason="" on_node="nat-a" call-id="31" rc-code="0" op-status="0" interval="5000" last-rc-change="1797720123" exec-time="363" queue-time="0" op-digest="fc760d08b80fd3f1a74c9db48d16adfb"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.20.0"/>
          <nvpair id="status-1-replica-nat-a" name="replica-nat-a" value="1"/>
          <nvpair id="status-1-barred-nat-a" name="barred-nat-a" value="0"/>
          <nvpair id="status-1-wanted-nat-a" name="wanted-nat-a" value="0"/>
          <nvpair id="status-1-barred-nat-b" name="barred-nat-b" value="1"/>
          <nvpair id="status-1-replica-nat-b" name="replica-nat-b" value="1"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
  </status>
</cib>
