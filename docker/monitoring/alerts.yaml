# Alert rules for Prometheus. README.md says how to use them. Times and thresholds are a beginning: change what does not
# fit.
groups:
  - name: mirrorpid
    rules:
      # Whether it serves
      - alert: MirrorpidDown
        expr: up{job=~".*mirrorpid.*"} == 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          description: >-
            Look whether the process runs, and at the end of its log. Mirrors go on in other instances of their group;
            who writes through this proxy waits.
      - alert: MirrorpidMissing
        expr: absent(up{job=~".*mirrorpid.*"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus knows of no mirrorpid.
          description: >-
            Where it finds its targets by itself, nothing runs: see what keeps instances from starting, such as an image
            that cannot be had. Else its configuration has no job with mirrorpid in its name.
      - alert: MirrorpidNotReady
        expr: mirrorpid_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not serve."
          description: >-
            Ask its admin endpoint for /readyz?verbose, which names what is missing: mostly the destination does not
            answer, or the state topic cannot be read.
      - alert: MirrorpidBrokerUnreachable
        expr: sum by (job, instance, source) (rate(mirrorpid_dial_failures_total[5m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Clients of {{ $labels.source }} are closed, because a broker cannot be reached."
          description: >-
            The log of {{ $labels.instance }} names the broker and the reason: "the broker is unreachable". Look whether
            that broker runs, and whether its advertised.listeners can be reached from there.
      - alert: MirrorpidWrongCluster
        expr: mirrorpid_wrong_cluster_addresses > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "An address of the destination leads {{ $labels.instance }} to another cluster."
          description: >-
            Nothing is sent there. The log has the address and both cluster IDs. Correct the host name or the broker's
            advertised.listeners. If the cluster was rebuilt, restart mirrorpid.
      - alert: MirrorpidNodeWithoutPort
        expr: >-
          sum by (job, instance, source) (mirrorpid_nodes_without_port) > 0
          or sum by (job, instance, source) (increase(mirrorpid_nodes_left_out_total[10m])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A node of the destination has no port for clients of {{ $labels.source }}."
          description: >-
            They cannot write to the partitions that it leads. `mirrorpid check --connect` names the node: widen this
            source's `nodes`, and open the port.

      - alert: MirrorpidConfigurationRefused
        expr: sum by (job, instance) (increase(mirrorpid_config_reloads_total{result="refused"}[30m])) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not taken its changed configuration."
          description: >-
            The previous one stays in use, but the next start reads the file. The log says what is wrong with it:
            "configuration not taken".

      # Whether data arrives
      - alert: MirrorpidBatchesRefused
        expr: sum by (job, instance, source, reason) (rate(mirrorpid_batches_refused_total[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Batches of {{ $labels.source }} are refused: {{ $labels.reason }}."
          description: >-
            They are not in the destination. The log names topic, partition and producer; docs/proxy.md says what
            each reason means.
      - alert: MirrorpidTransactionsUndeclared
        expr: max by (job, source) (mirrorpid_transactions_undeclared) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Consumers may get aborted records of {{ $labels.source }}."
          description: >-
            Its copying tool sends transactional batches. Set isolation.level=read_committed in the tool, and then
            `transactions: committed` on its listener.
      - alert: MirrorpidFaults
        expr: >-
          sum by (job, instance, source, cause)
          (rate(mirrorpid_disconnects_total{cause=~"client_fault|broker_fault|tls|failure"}[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Connections of {{ $labels.source }} keep breaking: {{ $labels.cause }}."
          description: >-
            The log names the peer, the API and what could not be read. A new client or broker version, a port scanner,
            or a certificate that clients do not trust are the usual causes.
      - alert: MirrorpidProxyBehindProxy
        expr: sum by (job, instance, source) (increase(mirrorpid_ids_marked_upstream_total[10m])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Another mirrorpid is right behind {{ $labels.instance }}."
          description: >-
            Producers of the destination's own lose deduplication and transactions. Let this one's `bootstrap_servers`
            name the cluster itself.

      # How fast it is
      - alert: MirrorpidProxySlow
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, source, le)
          (rate(mirrorpid_proxy_latency_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} adds {{ $value | humanizeDuration }} for clients of {{ $labels.source }}."
          description: >-
            Its threads have more to do than they can. Compare process_cpu_seconds_total with the cores that it may use:
            give it more of them (and `limits.threads`), or spread the clients over more instances.
      - alert: MirrorpidBrokerSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, source, le)
          (rate(mirrorpid_broker_latency_seconds_bucket[5m]))) > 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Brokers take {{ $value | humanizeDuration }} to answer clients of {{ $labels.source }}."
          description: >-
            It is not the proxy. Look at the brokers: under-replicated partitions (acks=all waits for them), disks,
            request queues and quotas.
      - alert: MirrorpidMemoryShort
        expr: mirrorpid_memory_held_bytes / mirrorpid_memory_max_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Connections of {{ $labels.instance }} hold {{ $value | humanizePercentage }} of `limits.memory_max`."
          description: >-
            At the limit nothing more is read, and those who hold most are closed. Somebody does not take what is sent
            to him: mirrorpid_paused_seconds_total says whether clients or brokers. Raise the limit if they are many.
      - alert: MirrorpidDescriptorsShort
        expr: process_open_fds{job=~".*mirrorpid.*"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its descriptors open."
          description: >-
            Each connection takes two. When there are none left, the longest idle ones are closed. Raise the hard limit
            (ulimit -Hn), or find out who opens so many: `limits.connections_per_address_max` bounds them.
      - alert: MirrorpidConnectionsCut
        expr: sum by (job, instance, source) (rate(mirrorpid_connections_cut_total[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} closes connections of {{ $labels.source }} to make room for others."
          description: >-
            Descriptors or memory are used up: see process_open_fds and mirrorpid_memory_held_bytes, and raise what is
            at its limit.

      # What ends some day
      - alert: MirrorpidCertificateEndsSoon
        expr: mirrorpid_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.setting }} expires in {{ $value | humanizeDuration }}."
          description: >-
            Renew the file that this setting names: {{ $labels.instance }} reloads it without a restart.
      - alert: MirrorpidCertificateEndsNow
        expr: mirrorpid_certificate_expiry_timestamp_seconds - time() < 2 * 86400
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.setting }} expires within two days, or has expired."
          description: >-
            TLS handshakes fail once it has expired. Renew the file that this setting names: {{ $labels.instance }}
            reloads it without a restart.

  - name: mirrorpid-logins
    rules:
      - alert: MirrorpidBrokerLoginFailing
        expr: mirrorpid_broker_login_failing == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot log in for user {{ $labels.user }} at {{ $labels.cluster }}."
          description: >-
            At the active cluster, that user's clients wait. At the standby, no switch is possible. The log has the
            reason; correct the user's file under `logins`.
      - alert: MirrorpidUserFileBroken
        expr: mirrorpid_user_file_problems > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use a user's file or folder."
          description: >-
            It keeps the last usable content until it restarts. `mirrorpid check` names the fault.
      - alert: MirrorpidUserFileDoubtful
        expr: mirrorpid_user_file_warnings > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses a user's file that may not mean what it should."
          description: >-
            The user may act with mirrorpid's own login, for example. `mirrorpid check` names the file and the remedy.

  - name: mirrorpid-mirrors
    rules:
      - alert: MirrorpidPartitionsStopped
        expr: sum by (job, instance, mirror) (mirrorpid_mirror_partitions{state="stopped"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of the mirror {{ $labels.mirror }} are not copied any more."
          description: >-
            They do not resume by themselves. `troubled` in /api/v1/status of {{ $labels.instance }} names each with its
            reason and what to do; restart the mirror after that.
      - alert: MirrorpidPartitionsWaiting
        expr: sum by (job, instance, mirror) (mirrorpid_mirror_partitions{state="waiting"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions of the mirror {{ $labels.mirror }} are blocked."
          description: >-
            `troubled` in /api/v1/status of {{ $labels.instance }} has each reason, such as a missing ACL or an offline
            leader. They continue by themselves once the cause is removed.
      - alert: MirrorpidMirrorBehind
        expr: max by (job, instance, mirror) (mirrorpid_mirror_behind_seconds) > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The mirror {{ $labels.mirror }} is {{ $value | humanizeDuration }} behind."
          description: >-
            A failover now would lose this much. If mirrorpid_mirror_lag_offsets shrinks it is catching up. Otherwise
            look at `rate_max`, at the brokers, and start another instance of the same group.
      - alert: MirrorpidGroupsBehind
        expr: max by (job, instance, mirror) (mirrorpid_mirror_group_behind_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group offsets of the mirror {{ $labels.mirror }} are {{ $value | humanizeDuration }} behind."
          description: >-
            After a failover, consumers would repeat or skip records. `mirrorpid status` names the groups. Usually the
            copy lags, or the group is active at the destination.
      - alert: MirrorpidOffsetsHeld
        expr: max by (job, mirror, topic, partition) (mirrorpid_mirror_offset_hold_seconds) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.topic }}-{{ $labels.partition }} has held back group offsets for {{ $value | humanizeDuration }}."
          description: >-
            After a failover, groups would read that much again. `mirrorpid status` says why the partition is not
            copied: usually an open transaction or a backlog. After hold_offsets, the offsets overtake it.
      - alert: MirrorpidBackfillStuck
        expr: max by (job, mirror) (mirrorpid_mirror_backfills_stuck) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A copy of the mirror {{ $labels.mirror }} does not get its replicas back after a backfill."
          description: >-
            One broker has its only records at the destination. The mirror's log names the topic and the remedy.
      - alert: MirrorpidPromotionUnfinished
        expr: max by (job, mirror) (mirrorpid_mirror_topics{state="promoting"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The promotion of {{ $value }} topics of the mirror {{ $labels.mirror }} is unfinished."
          description: >-
            Producers may be blocked in both clusters. `mirrorpid status` names the topics and the command that
            finishes or cancels the promotion.
      # Partitions move between instances, so the alert leaves out `instance`. It also fires when all topics are promoted,
      # which can be a forgotten failover test.
      - alert: MirrorpidStandbyNotReady
        expr: min by (job, mirror) (mirrorpid_mirror_failover_ready) == 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "The standby of {{ $labels.mirror }} has not been Ready for 15 minutes."
          description: >-
            A failover could lack records or skip input. `mirrorpid status` gives the reasons and their remedies, and
            `failover_obstacles` in /api/v1/status has each instance's view.
      - alert: MirrorpidMirrorProblem
        expr: mirrorpid_mirror_problem == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The mirror {{ $labels.mirror }} cannot do its work."
          description: >-
            `problem` in /api/v1/status of {{ $labels.instance }} says why: an unreachable cluster, a
            permission that is missing, or no topic that matches.
      - alert: MirrorpidRecordsExpired
        expr: sum by (job, instance, mirror) (increase(mirrorpid_mirror_expired_offsets_total[10m])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The source of {{ $labels.mirror }} deletes records before they are copied."
          description: >-
            They will never reach the destination. Raise `retention.ms` or `retention.bytes` of the topics that
            the log names until the mirror has caught up.

  - name: mirrorpid-merges
    rules:
      - alert: MirrorpidMergeProblem
        expr: mirrorpid_merge_problem == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The merge {{ $labels.merge }} cannot do its work."
          description: >-
            `problem` or `findings` in /api/v1/status of {{ $labels.instance }} says why: an unreachable cluster, a
            missing permission, a refused topic, no topic that matches, a stall, or lost records.
      # Several instances can report one topic, so the topic alerts leave out `instance`.
      - alert: MirrorpidMergeTopicRefused
        expr: max by (job, merge, topic, reason) (mirrorpid_merge_topic_problem{state="refused"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The merge {{ $labels.merge }} refuses topic {{ $labels.topic }}."
          description: "None of its records are copied until it is corrected: {{ $labels.reason }}"
      - alert: MirrorpidMergeTopicStopped
        expr: max by (job, merge, topic, reason) (mirrorpid_merge_topic_problem{state="stopped"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The merge {{ $labels.merge }} has stopped partitions of topic {{ $labels.topic }}."
          description: "They do not resume by themselves: {{ $labels.reason }}"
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
          description: "It continues by itself once the cause is removed: {{ $labels.reason }}"
      - alert: MirrorpidMergeBehind
        expr: max by (job, instance, merge) (mirrorpid_merge_behind_seconds) > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The merge {{ $labels.merge }} is {{ $value | humanizeDuration }} behind."
          description: >-
            If mirrorpid_merge_lag_offsets shrinks it is catching up. Otherwise mirrorpid_merge_limited names what
            holds it back.
      # These two counters mostly grow right after a start, before the first scrape, which increase() does not see.
      - alert: MirrorpidMergeRecordsExpired
        expr: >-
          increase(mirrorpid_merge_expired_offsets_total[10m]) > 0
          or (mirrorpid_merge_expired_offsets_total > 0 and on (job, instance) time() - process_start_time_seconds < 600)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The source of the merge {{ $labels.merge }} deletes records before they are copied."
          description: >-
            They will never reach the destination. Raise `retention.ms` or `retention.bytes` of the topics that
            the log names until the merge has caught up.
      - alert: MirrorpidMergeDuplicatesPossible
        expr: >-
          increase(mirrorpid_merge_doubts_total[1h]) > 0
          or (mirrorpid_merge_doubts_total > 0 and on (job, instance) time() - process_start_time_seconds < 3600)
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "The merge {{ $labels.merge }} may have stored records twice."
          description: >-
            It sent batches again because it could not prove that they had arrived. Nothing is lost. The log of
            {{ $labels.instance }} has the reason: "records may be stored twice".

  - name: mirrorpid-switch
    rules:
      - alert: MirrorpidSwitchStuck
        expr: sum without (phase) (mirrorpid_switch_phase{phase=~"settle|drain|hold|commit|cancel"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A switch is holding the clients of {{ $labels.instance }} back."
          description: >-
            `mirrorpid switch status` says what it is waiting for, usually a cluster. Restore that cluster, or fail
            over to the other one; see docs/switch.md.
      - alert: MirrorpidSwitchJournalProblem
        expr: mirrorpid_switch_problem == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use the switch's journal in one of the clusters."
          description: >-
            No switch is possible, and the instance stops serving if it loses the other journal too. The status page
            and the log name the cause.

  - name: mirrorpid-state
    rules:
      - alert: MirrorpidStateNotDurable
        expr: mirrorpid_state_durable == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The state topic may lose records: {{ $labels.instance }} assigns no new salts."
          description: >-
            Its `cleanup.policy` must be `compact` alone. The log says what is wrong and what to do; see
            docs/state-topic.md.
      - alert: MirrorpidStateNotWritten
        expr: rate(mirrorpid_state_writes_failed_total[5m]) > 0 or mirrorpid_state_oldest_write_seconds > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write to the state topic, or not in time."
          description: >-
            Producers that need a salt are told to try again until it can. Look whether the topic's partitions have
            enough replicas in sync.
      - alert: MirrorpidProducersMixedUp
        expr: increase(mirrorpid_state_two_salts_total[1h]) + increase(mirrorpid_state_slot_conflicts_total[1h]) > 0
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: "Two producers may have had one id in the destination, which must never happen."
          description: >-
            Keep the log of {{ $labels.instance }} and the output of `mirrorpid state list`, look whether somebody has
            written to or deleted from the state topic, and report it.
