# Alert rules for Prometheus. Adapt the times and thresholds to your clusters. docs/monitoring.md explains the setup,
# and how to point `runbook_url` at your own copy of the manual. The runbook is generated from the descriptions.
groups:
  - name: mirrorpid
    rules:
      - alert: MirrorpidDown
        expr: up{job=~".*mirrorpid.*"} == 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not respond."
          description: >-
            Clients of this instance wait unless they can reach another one. Its jobs continue in the other instances.

            Read the end of its log, and start it. The exit code 137 usually means that it ran out of memory.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpiddown
      - alert: MirrorpidNotReady
        expr: mirrorpid_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not serve clients."
          description: >-
            The instance does not serve clients, usually because the destination does not respond or the state topic
            cannot be read.

            `/readyz?verbose` names the check that fails. For `destination-nodes`, restore the destination or follow the
            message. For `state-topic`, make sure that each partition of the state topic has a leader.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidnotready
      - alert: MirrorpidConfigurationRefused
        expr: max by (job, instance) (mirrorpid_config_refused) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has refused its changed configuration."
          description: >-
            The instance still uses its previous configuration, but its next start reads the refused file.

            Search the log for `configuration not taken`. Correct the file, or restart the instance if the log says so.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidconfigurationrefused
      - alert: MirrorpidCertificateEndsSoon
        expr: >-
          mirrorpid_certificate_expiry_timestamp_seconds - time() < 14 * 86400
          unless mirrorpid_certificate_expiry_timestamp_seconds - time() > mirrorpid_certificate_lifetime_seconds / 4
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: >-
            The certificate of {{ $labels.setting }} at {{ $labels.instance }} expires in
            {{ $value | humanizeDuration }}.
          description: >-
            TLS handshakes will fail when the certificate expires, which is within 14 days.

            Replace the file that the alert's `setting` names. It is reloaded without a restart.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidcertificateendssoon
      - alert: MirrorpidCertificateEndsNow
        expr: >-
          mirrorpid_certificate_expiry_timestamp_seconds - time() < 2 * 86400
          unless mirrorpid_certificate_expiry_timestamp_seconds - time() > mirrorpid_certificate_lifetime_seconds / 10
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            The certificate of {{ $labels.setting }} at {{ $labels.instance }} expires within two days, or has expired.
          description: >-
            TLS handshakes fail, or will within two days, because a certificate expires.

            Replace the file that the alert's `setting` names. It is reloaded without a restart.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidcertificateendsnow
      - alert: MirrorpidMissing
        expr: absent(up{job=~".*mirrorpid.*"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus finds no instance of mirrorpid.
          description: >-
            Prometheus finds no instance, so none is monitored, and possibly none runs.

            Check that the pods run and can pull their image, and that the name of the Prometheus job contains
            `mirrorpid`.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmissing
      - alert: MirrorpidDescriptorsShort
        expr: process_open_fds{job=~".*mirrorpid.*"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors."
          description: >-
            The instance is running out of file descriptors, of which each client's connection takes two. When none is
            left, the proxy closes the connections that have been idle longest.

            Find the clients with `ss -tn`. Set `limits.connections_per_address_max`, or raise `ulimit -Hn` and restart.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpiddescriptorsshort
      - alert: MirrorpidWrongCluster
        expr: mirrorpid_wrong_cluster_addresses > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "An address of the destination leads {{ $labels.instance }} to another cluster."
          description: >-
            An address leads to another cluster, so nothing is sent there.

            The log has the address and both cluster IDs. Correct the host name or the broker's `advertised.listeners`.
            If you have rebuilt the cluster, update `cluster_id` if the file has it, and restart the instance.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidwrongcluster
      - alert: MirrorpidBrokerUnreachable
        expr: sum by (job, instance, source) (rate(mirrorpid_dial_failures_total[5m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Clients of {{ $labels.source }} lose their connections, because a broker is unreachable."
          description: >-
            Clients lose their connections, because the proxy cannot reach a broker.

            Search the log for `the broker is unreachable`. Check that broker, its `advertised.listeners` and the
            firewall.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidbrokerunreachable
      - alert: MirrorpidBrokerSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, source, le)
          (rate(mirrorpid_broker_latency_seconds_bucket[5m]))) > 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Brokers take {{ $value | humanizeDuration }} to answer clients of {{ $labels.source }}."
          description: >-
            The brokers respond slowly. The proxy does not cause this delay.

            Check the brokers' disks, request queues, quotas and under-replicated partitions.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidbrokerslow
      - alert: MirrorpidFaults
        expr: >-
          sum by (job, instance, source, cause)
          (rate(mirrorpid_disconnects_total{cause=~"client_fault|broker_fault|tls|failure"}[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Connections of {{ $labels.source }} keep breaking: {{ $labels.cause }}."
          description: >-
            Connections keep breaking. The log names the peer, the API and what could not be read.

            For the cause `tls`, check the clients' trusted CAs and TLS version. For `client_fault`, identify the peer,
            which is often a port scanner or a new version of a client. Report any other cause as a bug.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidfaults
      - alert: MirrorpidNodeWithoutPort
        expr: >-
          sum by (job, instance, source) (mirrorpid_nodes_without_port) > 0
          or sum by (job, instance, source) (increase(mirrorpid_nodes_left_out_total[10m])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A broker of the destination has no port for clients of {{ $labels.source }}."
          description: >-
            A broker has no port at the proxy, so clients cannot write to the partitions that it leads.

            Run `mirrorpid check --connect`, which names the broker. Raise `nodes.count` or set `nodes.first_node_id`,
            and open the port.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidnodewithoutport
      # No retry cures these codes. A new instance can count an error before its first scrape, which `rate` misses. The
      # proxy's own refusals also count as 87, so that code is left out while the first line reports them.
      - alert: MirrorpidBatchesRefused
        expr: >-
          sum by (job, instance, source, reason) (rate(mirrorpid_batches_refused_total[30m])) > 0
          or sum by (job, instance, source, reason) (label_replace(
          (rate(mirrorpid_produce_errors_total{code=~"2|10|17|18|21|29|31|32|43|44|53|76|87"}[30m]) > 0
          or (mirrorpid_produce_errors_total{code=~"2|10|17|18|21|29|31|32|43|44|53|76|87"} > 0
          and on (job, instance) time() - process_start_time_seconds < 1800))
          unless on (job, instance, source, code)
          label_replace(rate(mirrorpid_batches_refused_total[30m]) > 0, "code", "87", "", ""),
          "reason", "error $1 from the broker", "code", "(.*)"))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Batches of {{ $labels.source }} are refused: {{ $labels.reason }}."
          description: >-
            The proxy or a broker refuses batches, so their records are not at the destination.

            The log has the partition and the reason. Remove the cause, and copy again from the first refused
            batch. That duplicates the later batches that have arrived.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidbatchesrefused
      - alert: MirrorpidProxySlow
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, source, le)
          (rate(mirrorpid_proxy_latency_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} adds {{ $value | humanizeDuration }} for clients of {{ $labels.source }}."
          description: >-
            The proxy delays requests, usually because its threads are fully busy.

            Compare `process_cpu_seconds_total` with the cores that the instance may use. Add cores and raise
            `limits.threads`, or add instances. If its CPU use is low, look for other load on the host.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidproxyslow
      # Requests that are read whole wait long before the memory is used up. The value is always the share in use.
      - alert: MirrorpidMemoryShort
        expr: >-
          mirrorpid_memory_held_bytes / mirrorpid_memory_max_bytes > 0.8
          or (mirrorpid_memory_held_bytes / mirrorpid_memory_max_bytes and on (job, instance)
          sum by (job, instance) (rate(mirrorpid_paused_seconds_total{waits_for="memory"}[3m])) > 0.1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            Connections of {{ $labels.instance }} are short of memory, and hold {{ $value | humanizePercentage }} of
            `limits.memory_max`.
          description: >-
            The connections' buffers are near `limits.memory_max`, or requests keep waiting for their share of it. At
            that limit the proxy stops reading, and closes the connections that hold the most.

            `mirrorpid_paused_seconds_total` shows whether clients or brokers are slow. Speed up that side, or raise
            `limits.memory_max` and the container's limit.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmemoryshort
      - alert: MirrorpidConnectionsCut
        expr: sum by (job, instance, source) (rate(mirrorpid_connections_cut_total[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} closes connections of {{ $labels.source }} to make room for others."
          description: >-
            The proxy closes connections, because memory or file descriptors are used up. Clients send their requests
            again, so a copying tool's records can be duplicated.

            If `mirrorpid_memory_held_bytes` is at its limit, raise `limits.memory_max` and the container's limit. If
            `process_open_fds` is, set `limits.connections_per_address_max`, or raise `ulimit -Hn` and restart.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidconnectionscut
      - alert: MirrorpidProxyBehindProxy
        expr: sum by (job, instance, source) (increase(mirrorpid_ids_marked_upstream_total[10m])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} forwards to another mirrorpid."
          description: >-
            The proxy forwards to another mirrorpid, so the destination's own producers lose deduplication and
            transactions.

            Point `destination.bootstrap_servers` at the brokers.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidproxybehindproxy

  - name: mirrorpid-state
    rules:
      - alert: MirrorpidStateNotWritten
        expr: rate(mirrorpid_state_writes_failed_total[5m]) > 0 or mirrorpid_state_oldest_write_seconds > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write to the state topic, or not in time."
          description: >-
            Producers that need a salt are told to retry, because the state topic accepts no writes in time.

            Restore the replicas of the partitions that `kafka-topics.sh --describe --under-min-isr-partitions` lists,
            or move the state if the log says so.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidstatenotwritten
      - alert: MirrorpidStateNotDurable
        expr: mirrorpid_state_durable == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The state topic may lose records: {{ $labels.instance }} assigns no new salts."
          description: >-
            The state topic may lose records, so no new salts are assigned. Its `cleanup.policy` must be `compact`
            alone.

            If the log says that the state has moved, restart the instance. Otherwise run `kafka-configs.sh
            --bootstrap-server DESTINATION --alter --topic __mirror_state --add-config cleanup.policy=compact`. If the
            topic has already lost records, recover it.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidstatenotdurable
      - alert: MirrorpidProducersMixedUp
        expr: increase(mirrorpid_state_two_salts_total[1h]) + increase(mirrorpid_state_slot_conflicts_total[1h]) > 0
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: Two producers may have had the same ID at the destination.
          description: >-
            Two producers may have had the same ID, so records may be lost or duplicated.

            Stop those sources' merges and copying tools. Check whether another client has written to the state topic or
            deleted from it, restrict its ACLs, and restore it. Report this as a bug, with the log and the output of
            `mirrorpid state list`.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidproducersmixedup

  - name: mirrorpid-merges
    rules:
      - alert: MirrorpidMergeBehind
        expr: max by (job, instance, merge) (mirrorpid_merge_behind_seconds) > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The merge {{ $labels.merge }} is {{ $value | humanizeDuration }} behind."
          description: >-
            Records arrive late at the destination.

            If `mirrorpid_merge_lag_offsets` is falling, the merge is catching up. Otherwise remove the limit that
            `mirrorpid_merge_limited` names.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmergebehind
      - alert: MirrorpidMergeGroupsBehind
        expr: max by (job, merge) (mirrorpid_merge_group_behind_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Groups that follow the merge {{ $labels.merge }} are {{ $value | humanizeDuration }} behind."
          description: >-
            If the source were lost, consumers would repeat or skip records at the destination.

            Run `mirrorpid status`, which names the groups, the cause and the remedy.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmergegroupsbehind
      # Several instances can report one topic, so the topic alerts leave out `instance`.
      # The subquery counts the five minutes, because `for` would start again whenever the reason changes.
      - alert: MirrorpidMergeTopicWaiting
        expr: >-
          max by (job, merge, topic, reason) (mirrorpid_merge_topic_problem{state="waiting"})
          and on (job, merge, topic)
          count_over_time((max by (job, merge, topic) (mirrorpid_merge_topic_problem{state="waiting"}))[6m:1m]) >= 6
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "The merge {{ $labels.merge }} is blocked on topic {{ $labels.topic }}."
          description: >-
            Partitions are blocked, so their records wait at the source.

            Remove the cause in the alert's `reason`. The partitions then continue by themselves. Reason:
            {{ $labels.reason }}
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmergetopicwaiting
      - alert: MirrorpidMergeProblem
        expr: mirrorpid_merge_problem == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The merge {{ $labels.merge }} cannot do its work."
          description: >-
            The merge cannot do its work, or has lost records.

            Read the merge's `problem` and `findings` in `/api/v1/status`, and apply their remedies.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmergeproblem
      - alert: MirrorpidMergeTopicRefused
        expr: max by (job, merge, topic, reason) (mirrorpid_merge_topic_problem{state="refused"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The merge {{ $labels.merge }} refuses topic {{ $labels.topic }}."
          description: >-
            None of the topic's records are merged.

            Correct what the alert's `reason` names, or add the topic to `exclude`. No restart is needed. Reason:
            {{ $labels.reason }}
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmergetopicrefused
      - alert: MirrorpidMergeTopicStopped
        expr: max by (job, merge, topic, reason) (mirrorpid_merge_topic_problem{state="stopped"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The merge {{ $labels.merge }} has stopped partitions of topic {{ $labels.topic }}."
          description: >-
            Partitions are no longer merged, and do not resume by themselves.

            Apply the remedy in the alert's `reason`, and restart the instance. `troubled` in `/api/v1/status` lists
            each partition. Reason: {{ $labels.reason }}
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmergetopicstopped
      # These two counters mostly grow right after a start, before the first scrape, which increase() does not see.
      - alert: MirrorpidMergeDuplicatesPossible
        expr: >-
          increase(mirrorpid_merge_doubts_total[1h]) > 0
          or (mirrorpid_merge_doubts_total > 0 and on (job, instance) time() - process_start_time_seconds < 3600)
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "The merge {{ $labels.merge }} may have duplicated records."
          description: >-
            Records may be duplicated. The merge could not find out whether batches had arrived, and sent them again.
            The alert ends after an hour.

            Run `mirrorpid verify`, which lists the duplicates. For the cause, search the log for `records may be stored
            twice`.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmergeduplicatespossible
      - alert: MirrorpidMergeRecordsExpired
        expr: >-
          increase(mirrorpid_merge_expired_offsets_total[10m]) > 0
          or (mirrorpid_merge_expired_offsets_total > 0 and on (job, instance) time() - process_start_time_seconds < 600)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The source of the merge {{ $labels.merge }} deletes records before they are copied."
          description: >-
            Records are lost, because the source deletes them before they are merged.

            At the source, raise `retention.ms` or `retention.bytes` of the topics that the log names, until the merge
            has caught up. Then confirm the position.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmergerecordsexpired

  - name: mirrorpid-mirrors
    rules:
      - alert: MirrorpidMirrorBehind
        expr: max by (job, instance, mirror) (mirrorpid_mirror_behind_seconds) > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The mirror {{ $labels.mirror }} is {{ $value | humanizeDuration }} behind."
          description: >-
            The copy lags, so a failover now would lose the records that are not copied yet.

            If `mirrorpid_mirror_lag_offsets` is falling, the mirror is catching up. Otherwise remove the limit that
            `mirrorpid_mirror_limited` names.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmirrorbehind
      # Partitions move between instances, so the alert leaves out `instance`. It also fires when all topics are promoted,
      # which can be a forgotten failover test.
      - alert: MirrorpidStandbyNotReady
        expr: min by (job, mirror) (mirrorpid_mirror_failover_ready) == 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "The standby of {{ $labels.mirror }} has not been Ready for 15 minutes."
          description: >-
            A failover could lose records or skip input.

            Follow the remedies of `mirrorpid status`. If it says Ready, read each instance's `failover_obstacles` in
            `/api/v1/status`. Silence the alert for a long first copy. If all topics have moved, run `reverse`.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidstandbynotready
      - alert: MirrorpidMirrorProblem
        expr: mirrorpid_mirror_problem == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The mirror {{ $labels.mirror }} cannot do its work."
          description: >-
            The mirror cannot do its work, so the copy falls behind.

            Remove the cause that `problem` in `/api/v1/status` names. If the source is lost, fail over.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidmirrorproblem
      - alert: MirrorpidPartitionsWaiting
        expr: sum by (job, instance, mirror) (mirrorpid_mirror_partitions{state="waiting"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions of the mirror {{ $labels.mirror }} are blocked."
          description: >-
            Partitions are blocked, so their records wait at the source.

            Search the log for `waiting`, or read `troubled` in `/api/v1/status`. Remove the cause, such as a missing
            ACL or an offline leader. The partitions then continue by themselves.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidpartitionswaiting
      - alert: MirrorpidGroupsBehind
        expr: max by (job, instance, mirror) (mirrorpid_mirror_group_behind_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group offsets of the mirror {{ $labels.mirror }} are {{ $value | humanizeDuration }} behind."
          description: >-
            After a failover, consumers would repeat or skip records.

            Run `mirrorpid status`, which names the groups. Usually the copy lags, or the group has members at the
            destination, which you should stop.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidgroupsbehind
      - alert: MirrorpidOffsetsHeld
        expr: max by (job, mirror, topic, partition) (mirrorpid_mirror_offset_hold_seconds) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.topic }}-{{ $labels.partition }} has held back group offsets for {{ $value | humanizeDuration }}.
          description: >-
            Group offsets have waited over five minutes for a partition, so groups would read that much again after a
            failover. If `hold_offsets` is a duration, the offsets then overtake the partition.

            Run `mirrorpid status`, which says why the partition is not copied. The cause is usually an open transaction,
            a backlog or a stopped partition.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidoffsetsheld
      - alert: MirrorpidPartitionsStopped
        expr: sum by (job, instance, mirror) (mirrorpid_mirror_partitions{state="stopped"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of the mirror {{ $labels.mirror }} are no longer copied."
          description: >-
            Partitions are no longer copied, and do not resume by themselves.

            Search the log for `stopped`, or read `troubled` in `/api/v1/status`. Apply the remedy there, and restart
            the instance. If the remedy is to delete the copy, no restart is needed, but first make sure that no
            application writes to it.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidpartitionsstopped
      - alert: MirrorpidRecordsExpired
        expr: sum by (job, instance, mirror) (increase(mirrorpid_mirror_expired_offsets_total[10m])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The source of {{ $labels.mirror }} deletes records before they are copied."
          description: >-
            Records are lost, because the source deletes them before they are copied.

            Search the log for `the source deleted records`. Raise those topics' `retention.ms` or `retention.bytes` at
            the source until the mirror has caught up.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidrecordsexpired
      - alert: MirrorpidPromotionUnfinished
        expr: max by (job, mirror) (mirrorpid_mirror_topics{state="promoting"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The promotion of {{ $value }} topics of the mirror {{ $labels.mirror }} is unfinished."
          description: >-
            A promotion is unfinished, so producers may be blocked at both clusters.

            Run `mirrorpid status`, which names the topics, and the command that finishes or cancels the promotion.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidpromotionunfinished
      - alert: MirrorpidBackfillStuck
        expr: max by (job, mirror) (mirrorpid_mirror_backfills_stuck) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A copy of the mirror {{ $labels.mirror }} does not get its replicas back after a backfill."
          description: >-
            A copy has not got its replicas back after a backfill, so only one broker of the destination has its
            records.

            Apply the remedy in the mirror's log, which also names the topic.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidbackfillstuck

  - name: mirrorpid-switch
    rules:
      - alert: MirrorpidSwitchStuck
        expr: sum without (phase) (mirrorpid_switch_phase{phase=~"settle|drain|hold|commit|cancel"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A switch is holding the clients of {{ $labels.instance }}."
          description: >-
            A switch has not finished, and is holding the clients.

            Run `mirrorpid switch status`, which says what the switch waits for. If that is a cluster, restore it, or
            fail over to the other.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidswitchstuck
      - alert: MirrorpidSwitchJournalProblem
        expr: mirrorpid_switch_problem == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use the switch's journal in one of the clusters."
          description: >-
            The instance cannot use the switch's journal in one cluster. No switch is possible, and the instance stops
            serving if it loses the other journal too.

            Remove the cause that `problem` under `switch` in `/api/v1/status` names.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidswitchjournalproblem

  - name: mirrorpid-logins
    rules:
      - alert: MirrorpidBrokerLoginFailing
        expr: mirrorpid_broker_login_failing == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot log in for user {{ $labels.user }} at {{ $labels.cluster }}."
          description: >-
            A cluster refuses a user's login. If it is the active cluster, that user's clients wait. If it is the
            standby, no switch is possible.

            Read the reason in the log, and correct the user's file under `logins`.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpidbrokerloginfailing
      - alert: MirrorpidUserFileBroken
        expr: mirrorpid_user_file_problems > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use a user's file or folder."
          description: >-
            A user's file or folder cannot be used, so its last usable content applies until a restart.

            Run `mirrorpid check`, and correct the fault that it names.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpiduserfilebroken
      - alert: MirrorpidUserFileDoubtful
        expr: mirrorpid_user_file_warnings > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a warning about a user's file."
          description: >-
            A user's file is in use, but may have an unintended effect. For example, the user may act with mirrorpid's
            own login.

            Run `mirrorpid check`, which names the file, and apply its remedy.
          runbook_url: file:///usr/share/doc/mirrorpid/docs/runbook.md#mirrorpiduserfiledoubtful
