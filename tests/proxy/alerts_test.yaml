# For `promtool test rules`: what has happened, and which alert comes of it, when. test_monitoring.py runs it.
rule_files: [../../docker/monitoring/alerts.yaml]
evaluation_interval: 1m

tests:
  - name: a stopped partition is told at once, and one that waits is not
    interval: 1m
    input_series:
      - series: mirrorpid_mirror_partitions{job="mirrorpid", instance="a", mirror="eu", state="stopped"}
        values: 0 0 0 2x10
      - series: mirrorpid_mirror_partitions{job="mirrorpid", instance="a", mirror="eu", state="waiting"}
        values: 5x13
    alert_rule_test:
      - {eval_time: 2m, alertname: MirrorpidPartitionsStopped}
      - eval_time: 5m
        alertname: MirrorpidPartitionsStopped
        exp_alerts:
          - exp_labels: {severity: critical, job: mirrorpid, instance: a, mirror: eu}
            exp_annotations:
              summary: 2 partitions of the mirror eu are no longer copied.
              description: >-
                Partitions are no longer copied, and do not resume by themselves.

                Search the log for `stopped`, or read `troubled` in `/api/v1/status`. Apply the remedy there, and
                restart the instance. If the remedy is to delete the copy, no restart is needed, but first make sure
                that no application writes to it.
              runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidpartitionsstopped

  - name: another cluster and a broker without a port raise alerts without any traffic
    interval: 1m
    input_series:
      - {series: 'mirrorpid_wrong_cluster_addresses{instance="a"}', values: 0 1 0 1x5}
      - {series: 'mirrorpid_nodes_without_port{instance="a", source="eu"}', values: 0 0 0 1x5}
    promql_expr_test:
      - {eval_time: 2m, expr: 'ALERTS{instance="a"}'}
      - eval_time: 5m
        expr: count by (alertname) (ALERTS{instance="a", alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="MirrorpidWrongCluster"}', value: 1}
          - {labels: '{alertname="MirrorpidNodeWithoutPort"}', value: 1}

  - name: a restart is no outage, and a proxy that does not come back is one
    interval: 1m
    input_series:
      - {series: 'up{job="mirrorpid", instance="a"}', values: 1 0 0 1 0x10}
    alert_rule_test:
      - {eval_time: 3m, alertname: MirrorpidDown}
      - eval_time: 8m
        alertname: MirrorpidDown
        exp_alerts:
          - exp_labels: {severity: critical, job: mirrorpid, instance: a}
            exp_annotations:
              summary: a does not respond.
              description: >-
                Clients of this instance wait unless they can reach another one. Its jobs continue in the other
                instances.

                Read the end of its log, and start it. The exit code 137 usually means that it ran out of memory.
              runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpiddown

  - name: a proxy whose threads are busy is slow, and one that waits for brokers is not
    interval: 1m
    input_series:
      - {series: 'mirrorpid_proxy_latency_seconds_bucket{instance="a", source="eu", le="0.1"}', values: 0+60x30}
      - {series: 'mirrorpid_proxy_latency_seconds_bucket{instance="a", source="eu", le="0.25"}', values: 0+100x30}
      - {series: 'mirrorpid_proxy_latency_seconds_bucket{instance="a", source="eu", le="+Inf"}', values: 0+100x30}
      - {series: 'mirrorpid_proxy_latency_seconds_bucket{instance="b", source="eu", le="0.1"}', values: 0+100x30}
      - {series: 'mirrorpid_proxy_latency_seconds_bucket{instance="b", source="eu", le="+Inf"}', values: 0+100x30}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="MirrorpidProxySlow", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: a certificate is told two weeks before its end, and again in the last two days
    interval: 1m
    input_series:  # an hour more than two weeks, and than two days
      - {series: 'mirrorpid_certificate_expiry_timestamp_seconds{setting="sources.eu.tls"}', values: 1213200x200}
      - {series: 'mirrorpid_certificate_expiry_timestamp_seconds{setting="destination.tls"}', values: 176400x200}
    promql_expr_test:
      - expr: count by (alertname, setting) (ALERTS{alertstate="firing", setting!=""})
        eval_time: 62m
        exp_samples: [{labels: '{alertname="MirrorpidCertificateEndsSoon", setting="destination.tls"}', value: 1}]
      - expr: count by (alertname, setting) (ALERTS{alertstate="firing", setting!=""})
        eval_time: 130m
        exp_samples:
          - {labels: '{alertname="MirrorpidCertificateEndsSoon", setting="sources.eu.tls"}', value: 1}
          - {labels: '{alertname="MirrorpidCertificateEndsSoon", setting="destination.tls"}', value: 1}
          - {labels: '{alertname="MirrorpidCertificateEndsNow", setting="destination.tls"}', value: 1}

  - name: a certificate of one day is told only if its renewal is overdue
    interval: 1m
    input_series:
      - {series: 'mirrorpid_certificate_expiry_timestamp_seconds{setting="destination.tls"}', values: 30000x420}
      - {series: 'mirrorpid_certificate_lifetime_seconds{setting="destination.tls"}', values: 86400x420}
    promql_expr_test:
      - {expr: 'count(ALERTS{setting!=""})', eval_time: 2h}
      - {expr: 'count(ALERTS{setting!="", alertstate="firing"})', eval_time: 4h, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{setting!="", alertstate="firing"})', eval_time: 7h, exp_samples: [{labels: '{}', value: 2}]}

  - name: a refused configuration is told until it is corrected
    interval: 1m
    input_series:
      - {series: mirrorpid_config_refused, values: 1x60 0x10}
    promql_expr_test:
      - expr: count(ALERTS{alertname="MirrorpidConfigurationRefused", alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{}', value: 1}]
      - {expr: 'count(ALERTS{alertname="MirrorpidConfigurationRefused"})', eval_time: 62m}

  - name: a single refused batch, at which a tool stops, is told with the reason
    interval: 1m
    input_series:
      - {series: 'mirrorpid_batches_refused_total{source="eu", reason="control batch"}', values: 0 1x20}
      - {series: 'mirrorpid_batches_refused_total{source="eu", reason="negative epoch"}', values: 7x20}
    promql_expr_test:
      - expr: count by (reason) (ALERTS{alertname="MirrorpidBatchesRefused", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{reason="control batch"}', value: 1}]

  - name: a single error of a broker is told for half an hour, unless a retry cures it
    interval: 1m
    input_series:
      - {series: 'mirrorpid_produce_errors_total{job="m", instance="a", source="eu", code="10"}', values: 0 1x40}
      - {series: 'mirrorpid_produce_errors_total{job="m", instance="a", source="eu", code="87"}', values: 0 1x40}
      - {series: 'mirrorpid_produce_errors_total{job="m", instance="a", source="eu", code="32"}', values: 7x41}
      - {series: 'mirrorpid_produce_errors_total{job="m", instance="a", source="eu", code="6"}', values: 0+5x41}
      - {series: 'mirrorpid_produce_errors_total{job="m", instance="a", source="eu", code="19"}', values: 0+5x41}
      - {series: 'process_start_time_seconds{job="m", instance="a"}', values: -86400x41}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="MirrorpidBatchesRefused", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{job="m", instance="a", source="eu", reason="error 10 from the broker", severity="warning"}', value: 1}
          - {labels: '{job="m", instance="a", source="eu", reason="error 87 from the broker", severity="warning"}', value: 1}
      - {expr: 'ALERTS{alertname="MirrorpidBatchesRefused"}', eval_time: 35m}

  - name: an error of a broker before the first scrape is told too
    interval: 1m
    input_series:
      - {series: 'mirrorpid_produce_errors_total{instance="a", source="eu", code="32"}', values: 1x40}
      - {series: 'mirrorpid_produce_errors_total{instance="a", source="eu", code="10"}', values: 0x40}
      - {series: 'process_start_time_seconds{instance="a"}', values: 0x40}
    promql_expr_test:
      - expr: count by (reason) (ALERTS{alertname="MirrorpidBatchesRefused", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{reason="error 32 from the broker"}', value: 1}]
      - {expr: 'ALERTS{alertname="MirrorpidBatchesRefused"}', eval_time: 35m}

  - name: a batch that the proxy makes the broker refuse is told once, and hides no other code or source
    interval: 1m
    input_series:
      - {series: 'mirrorpid_batches_refused_total{source="eu", reason="control batch"}', values: 0 1x20}
      - {series: 'mirrorpid_produce_errors_total{source="eu", code="87"}', values: 0 1x20}
      - {series: 'mirrorpid_produce_errors_total{source="eu", code="10"}', values: 0 1x20}
      - {series: 'mirrorpid_produce_errors_total{source="us", code="87"}', values: 0 1x20}
    promql_expr_test:
      - expr: count by (source, reason) (ALERTS{alertname="MirrorpidBatchesRefused", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{source="eu", reason="control batch"}', value: 1}
          - {labels: '{source="eu", reason="error 10 from the broker"}', value: 1}
          - {labels: '{source="us", reason="error 87 from the broker"}', value: 1}

  - name: full buffers and lasting waits for memory alert once for an instance, and a burst or a slow broker does not
    interval: 1m
    input_series:
      - {series: 'mirrorpid_memory_max_bytes{instance="full"}', values: 100x20}
      - {series: 'mirrorpid_memory_held_bytes{instance="full"}', values: 90x20}
      - {series: 'mirrorpid_paused_seconds_total{instance="full", source="eu", waits_for="memory"}', values: 0+60x20}
      - {series: 'mirrorpid_memory_max_bytes{instance="waiting"}', values: 100x20}
      - {series: 'mirrorpid_memory_held_bytes{instance="waiting"}', values: 25x20}
      - {series: 'mirrorpid_paused_seconds_total{instance="waiting", source="eu", waits_for="memory"}', values: 0+8x20}
      - {series: 'mirrorpid_paused_seconds_total{instance="waiting", source="us", waits_for="memory"}', values: 0+8x20}
      - {series: 'mirrorpid_memory_max_bytes{instance="burst"}', values: 100x20}
      - {series: 'mirrorpid_memory_held_bytes{instance="burst"}', values: 25x20}
      - {series: 'mirrorpid_paused_seconds_total{instance="burst", source="eu", waits_for="memory"}', values: 0x4 900x15}
      - {series: 'mirrorpid_paused_seconds_total{instance="burst", source="eu", waits_for="broker"}', values: 0+60x20}
    promql_expr_test:
      - expr: >-
          sum without (alertname, alertstate)
          (max_over_time(ALERTS{alertname="MirrorpidMemoryShort", alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples:
          - {labels: '{instance="full", severity="warning"}', value: 1}
          - {labels: '{instance="waiting", severity="warning"}', value: 1}

  - name: lasting group lag, blocked partitions and unfinished promotions alert, and brief ones do not
    interval: 1m
    input_series:
      - {series: 'mirrorpid_mirror_group_behind_seconds{mirror="stuck"}', values: 0+60x20}
      - {series: 'mirrorpid_mirror_group_behind_seconds{mirror="busy"}', values: 3x20}
      - {series: 'mirrorpid_mirror_offset_hold_seconds{mirror="stuck", topic="t", partition="0"}', values: 0x4 60+60x16}
      - {series: 'mirrorpid_mirror_offset_hold_seconds{mirror="busy", topic="t", partition="0"}', values: 0x7 60+60x4 0x8}
      - {series: 'mirrorpid_mirror_backfills_stuck{mirror="stuck"}', values: 0x8 1x12}
      - {series: 'mirrorpid_mirror_partitions{mirror="stuck", state="waiting"}', values: 2x20}
      - {series: 'mirrorpid_mirror_partitions{mirror="busy", state="waiting"}', values: 0x9 2x3 0x6}
      - {series: 'mirrorpid_mirror_topics{mirror="stuck", state="promoting"}', values: 1x20}
      - {series: 'mirrorpid_mirror_topics{mirror="busy", state="promoting"}', values: 0x9 1x3 0x6}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing", mirror!=""}', eval_time: 4m}
      - expr: count by (alertname, mirror) (ALERTS{alertstate="firing", mirror!=""})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="MirrorpidBackfillStuck", mirror="stuck"}', value: 1}
          - {labels: '{alertname="MirrorpidGroupsBehind", mirror="stuck"}', value: 1}
          - {labels: '{alertname="MirrorpidOffsetsHeld", mirror="stuck"}', value: 1}
          - {labels: '{alertname="MirrorpidPartitionsWaiting", mirror="stuck"}', value: 1}
          - {labels: '{alertname="MirrorpidPromotionUnfinished", mirror="stuck"}', value: 1}

  - name: groups that do not follow a merge alert once, and a transaction of some minutes does not
    interval: 1m
    input_series:
      - {series: 'mirrorpid_merge_group_behind_seconds{merge="stuck", instance="a"}', values: 0+60x20}
      - {series: 'mirrorpid_merge_group_behind_seconds{merge="stuck", instance="b"}', values: 0+60x20}
      - {series: 'mirrorpid_merge_group_behind_seconds{merge="busy", instance="a"}', values: 2x5 60+60x6 2x7}
    promql_expr_test:
      - expr: count by (alertname, merge) (ALERTS{alertstate="firing", merge!=""})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="MirrorpidMergeGroupsBehind", merge="stuck"}', value: 1}

  - name: a standby that is not Ready for 15 minutes alerts once, also if the cause moves to another instance
    interval: 1m
    input_series:
      - {series: 'mirrorpid_mirror_failover_ready{mirror="stuck", instance="a"}', values: 0x8 1x12}
      - {series: 'mirrorpid_mirror_failover_ready{mirror="stuck", instance="b"}', values: 1x8 0x12}
      - {series: 'mirrorpid_mirror_promoted{mirror="stuck", instance="a"}', values: 0x20}
      - {series: 'mirrorpid_mirror_promoted{mirror="stuck", instance="b"}', values: 0x20}
      - {series: 'mirrorpid_mirror_failover_ready{mirror="busy", instance="a"}', values: 0x8 1 0x10}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing", mirror!=""}', eval_time: 14m}
      - expr: count by (alertname, mirror) (ALERTS{alertstate="firing", mirror!=""})
        eval_time: 16m
        exp_samples: [{labels: '{alertname="MirrorpidStandbyNotReady", mirror="stuck"}', value: 1}]

  - name: a mirror whose topics are all promoted says only that there is no standby
    interval: 1m
    input_series:
      - {series: 'mirrorpid_mirror_topics{mirror="eu", state="promoted"}', values: 3x60}
      - {series: 'mirrorpid_mirror_promoted{mirror="eu"}', values: 1x60}
      - {series: 'mirrorpid_mirror_failover_ready{mirror="eu"}', values: 0x60}
      - {series: 'mirrorpid_mirror_problem{mirror="eu"}', values: 0x60}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{mirror="eu"})
        eval_time: 59m
        exp_samples: [{labels: '{alertname="MirrorpidStandbyNotReady"}', value: 1}]

  - name: a refused or stopped topic of a merge alerts once for all instances, with its reason
    interval: 1m
    input_series:
      - series: mirrorpid_merge_topic_problem{instance="a", merge="eu", topic="orders", state="refused", reason="too few"}
        values: 1x5 stale
      - series: mirrorpid_merge_topic_problem{instance="b", merge="eu", topic="orders", state="refused", reason="too few"}
        values: 1x5 stale
      - series: mirrorpid_merge_topic_problem{instance="a", merge="eu", topic="web", state="stopped", reason="too large"}
        values: 1x10
    alert_rule_test:
      - eval_time: 2m
        alertname: MirrorpidMergeTopicRefused
        exp_alerts:
          - exp_labels: {severity: critical, merge: eu, topic: orders, reason: too few}
            exp_annotations:
              summary: The merge eu refuses topic orders.
              description: >-
                None of the topic's records are merged.

                Correct what the alert's `reason` names, or add the topic to `exclude`. No restart is needed. Reason:
                too few
              runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmergetopicrefused
      - {eval_time: 7m, alertname: MirrorpidMergeTopicRefused}
      - eval_time: 2m
        alertname: MirrorpidMergeTopicStopped
        exp_alerts:
          - exp_labels: {severity: critical, merge: eu, topic: web, reason: too large}
            exp_annotations:
              summary: The merge eu has stopped partitions of topic web.
              description: >-
                Partitions are no longer merged, and do not resume by themselves.

                Apply the remedy in the alert's `reason`, and restart the instance. `troubled` in `/api/v1/status` lists
                each partition. Reason: too large
              runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmergetopicstopped

  - name: a topic of a merge that waits for five minutes alerts, also if its reason changes, and a brief wait does not
    interval: 1m
    input_series:
      - {series: 'mirrorpid_merge_topic_problem{merge="eu", topic="stuck", state="waiting", reason="x"}', values: 1x3 stale}
      - {series: 'mirrorpid_merge_topic_problem{merge="eu", topic="stuck", state="waiting", reason="y"}', values: _x4 1x3}
      - {series: 'mirrorpid_merge_topic_problem{merge="eu", topic="brief", state="waiting", reason="y"}', values: _x4 1x3}
    alert_rule_test:
      - {eval_time: 4m, alertname: MirrorpidMergeTopicWaiting}
      - eval_time: 6m
        alertname: MirrorpidMergeTopicWaiting
        exp_alerts:
          - exp_labels: {severity: warning, merge: eu, topic: stuck, reason: "y"}
            exp_annotations:
              summary: The merge eu is blocked on topic stuck.
              description: >-
                Partitions are blocked, so their records wait at the source.

                Remove the cause in the alert's `reason`. The partitions then continue by themselves. Reason: y
              runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmergetopicwaiting

  - name: a merge's lasting problem and lag alert, and brief ones, an unknown lag and recognized records do not
    interval: 1m
    input_series:
      - {series: 'mirrorpid_merge_problem{merge="stuck"}', values: 1x20}
      - {series: 'mirrorpid_merge_problem{merge="busy"}', values: 0x15 1x4}
      - {series: 'mirrorpid_merge_behind_seconds{merge="stuck"}', values: 0+60x20}
      - {series: 'mirrorpid_merge_behind_seconds{merge="busy"}', values: 0x11 400x3 NaN NaN NaN NaN}
      - {series: 'mirrorpid_merge_recognized_records_total{merge="busy"}', values: 0+9x20}
    promql_expr_test:
      - expr: count by (alertname, merge) (ALERTS{alertstate="firing", merge!=""})
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="MirrorpidMergeProblem", merge="stuck"}', value: 1}
          - {labels: '{alertname="MirrorpidMergeBehind", merge="stuck"}', value: 1}

  - name: a merge's doubts and expired offsets alert for a while, also those from before the first scrape
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{instance="old"}', values: -9000x80}
      - {series: 'process_start_time_seconds{instance="new"}', values: 0x80}
      - {series: 'mirrorpid_merge_doubts_total{instance="old", merge="grows"}', values: 3 3 4x78}
      - {series: 'mirrorpid_merge_doubts_total{instance="old", merge="past"}', values: 3x80}
      - {series: 'mirrorpid_merge_doubts_total{instance="new", merge="early"}', values: 1x80}
      - {series: 'mirrorpid_merge_doubts_total{instance="new", merge="never"}', values: 0x80}
      - {series: 'mirrorpid_merge_expired_offsets_total{instance="old", merge="grows"}', values: 3 3 4x78}
      - {series: 'mirrorpid_merge_expired_offsets_total{instance="old", merge="past"}', values: 3x80}
      - {series: 'mirrorpid_merge_expired_offsets_total{instance="new", merge="early"}', values: 1x80}
    promql_expr_test:
      - expr: count by (alertname, merge) (ALERTS{alertstate="firing", merge!=""})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="MirrorpidMergeDuplicatesPossible", merge="grows"}', value: 1}
          - {labels: '{alertname="MirrorpidMergeDuplicatesPossible", merge="early"}', value: 1}
          - {labels: '{alertname="MirrorpidMergeRecordsExpired", merge="grows"}', value: 1}
          - {labels: '{alertname="MirrorpidMergeRecordsExpired", merge="early"}', value: 1}
      - {expr: 'ALERTS{merge!=""}', eval_time: 70m}

  - name: a switch that holds clients back for minutes alerts, also if its phase changes, and a short one does not
    interval: 1m
    input_series:
      - {series: 'mirrorpid_switch_phase{instance="stuck", phase="hold"}', values: 0x4 1 0x9}
      - {series: 'mirrorpid_switch_phase{instance="stuck", phase="cancel"}', values: 0x5 1x9}
      - {series: 'mirrorpid_switch_phase{instance="quick", phase="hold"}', values: 0x6 1 0x7}
      - {series: 'mirrorpid_switch_problem{instance="stuck"}', values: 1x15}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing", alertname=~"MirrorpidSwitch.*"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="MirrorpidSwitchStuck", instance="stuck"}', value: 1}
          - {labels: '{alertname="MirrorpidSwitchJournalProblem", instance="stuck"}', value: 1}

  - name: a login that keeps failing and a broken file alert, and a rotation does not
    interval: 30s
    input_series:
      - {series: 'mirrorpid_broker_login_failing{instance="a", user="billing", cluster="b:9092"}', values: 1x20}
      - {series: 'mirrorpid_broker_login_failing{instance="b", user="shop", cluster="b:9092"}', values: _x11 1 stale}
      - {series: 'mirrorpid_user_file_problems{instance="a"}', values: 1x20}
      - {series: 'mirrorpid_user_file_problems{instance="b"}', values: 0x10 1 1 0x8}
      - {series: 'mirrorpid_user_file_warnings{instance="b"}', values: 1x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing", instance!=""})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="MirrorpidUserFileDoubtful", instance="b"}', value: 1}
          - {labels: '{alertname="MirrorpidBrokerLoginFailing", instance="a"}', value: 1}
          - {labels: '{alertname="MirrorpidUserFileBroken", instance="a"}', value: 1}
