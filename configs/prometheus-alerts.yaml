# Alert rules for /metrics of nats-rs, and the last one for 'nats-rs server check exporter'.
# Add this file to rule_files in prometheus.yml.
# The durations and thresholds are starting points. 'nats-rs doctor' names the cause of most alerts, and the label
# 'runbook' a section of docs/guide/runbooks.md. Patterns match the names of /metrics and of /metrics?prefix=nats, which the Helm
# values request.
groups:
  - name: nats-rs
    rules:
      - alert: NatsTargetDown
        # The other rules are silent without metrics. Adapt the pattern if the names of your jobs lack 'nats'.
        expr: up{job=~".*nats.*"} == 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "Prometheus cannot scrape {{ $labels.instance }} of the job {{ $labels.job }}"}
      - alert: NatsUnhealthy
        expr: |
          {__name__=~"(gnatsd|nats)_healthz_status"} > 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} fails its health check"}
      - alert: NatsNoMetaLeader
        expr: natsrs_meta_has_leader == 0
        for: 1m
        labels: {severity: critical, runbook: no-leader}
        annotations: {summary: "{{ $labels.instance }} knows no meta leader; streams cannot be created or changed"}
      - alert: NatsServerOffline
        expr: natsrs_meta_servers_offline > 0
        for: 10m
        labels: {severity: critical, runbook: no-leader}
        annotations: {summary: "{{ $labels.instance }} does not reach {{ $value }} servers"}
      - alert: NatsStreamWithoutLeader
        expr: natsrs_replicas_leaderless > 0
        for: 1m
        labels: {severity: critical, runbook: no-leader}
        annotations: {summary: "{{ $value }} streams on {{ $labels.instance }} have no leader"}
      - alert: NatsReplicaNotCurrent
        expr: natsrs_replicas_not_current > 0
        for: 15m
        labels: {severity: warning, runbook: a-replica-lags}
        annotations: {summary: "{{ $value }} replicas on {{ $labels.instance }} are not current"}
      - alert: NatsReplicaLags
        expr: max without (server_id, instance) (natsrs_replica_lag_seconds) > 5
        for: 5m
        labels: {severity: warning, runbook: a-replica-lags}
        annotations: {summary: "A replica on {{ $labels.peer }} is {{ $value }} s behind its leader"}
      - alert: NatsOrphans
        expr: natsrs_orphans > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has streams on disk that the cluster does not know"}
      - alert: NatsSlowDisk
        expr: |
          histogram_quantile(0.5, rate(natsrs_raft_log_sync_duration_seconds_bucket[2m])) > 0.1
          or histogram_quantile(0.5, rate(natsrs_store_sync_duration_seconds_bucket[2m])) > 0.1
        for: 1m
        labels: {severity: warning, runbook: a-server-is-slow}
        annotations: {summary: "A sync on {{ $labels.instance }} takes {{ $value }} s"}
      - alert: NatsSlowCommits
        expr: histogram_quantile(0.5, rate(natsrs_commit_duration_seconds_bucket[2m])) > 0.5
        for: 5m
        labels: {severity: warning, runbook: a-server-is-slow}
        annotations: {summary: "A commit on {{ $labels.instance }} takes {{ $value }} s"}
      - alert: NatsServerPaused
        expr: histogram_quantile(0.5, rate(natsrs_timer_delay_seconds_bucket[2m])) > 0.025
        for: 5m
        labels: {severity: warning, runbook: a-server-is-slow}
        annotations: {summary: "{{ $labels.instance }} is paused or gets no CPU: its threads wake up {{ $value }} s late"}
      - alert: NatsMessagesLost
        expr: natsrs_lost_messages > 0
        labels: {severity: warning, runbook: a-log-or-store-is-damaged}
        annotations: {summary: "{{ $labels.instance }} has lost {{ $value }} messages to disk damage"}
      - alert: NatsStoreFaults
        expr: natsrs_store_faults > 0
        labels: {severity: warning, runbook: a-log-or-store-is-damaged}
        annotations: {summary: "{{ $labels.instance }} has {{ $value }} unreadable blocks or damaged files"}
      - alert: NatsNoInodes
        expr: natsrs_disk_lacks_inodes > 0
        labels: {severity: critical, runbook: a-disk-fills}
        annotations: {summary: "The disk of {{ $labels.instance }} has no inodes left"}
      - alert: NatsStorageNearlyFull
        expr: |
          {__name__=~"(gnatsd|nats)_varz_jetstream_stats_storage"}
          / {__name__=~"(gnatsd|nats)_varz_jetstream_config_max_storage"} > 0.9
        for: 10m
        labels: {severity: warning, runbook: a-disk-fills}
        annotations: {summary: "{{ $labels.instance }} uses more than 90% of its max_file_store"}
      - alert: NatsPublishesRejected
        # The disk, the server or an account has no storage left.
        expr: increase(natsrs_symptoms{reason="storage_exhausted"}[15m]) > 0
        labels: {severity: critical, runbook: a-disk-fills}
        annotations: {summary: "{{ $labels.instance }} rejects messages for lack of storage"}
      - alert: NatsDiskNearlyFull
        expr: natsrs_disk_free_bytes < natsrs_disk_total_bytes / 10 and natsrs_disk_free_bytes < 4 * 2^30
        for: 5m
        labels: {severity: warning, runbook: a-disk-fills}
        annotations: {summary: "The disk of {{ $labels.instance }} has only {{ $value | humanize1024 }}B free"}
      - alert: NatsDiskFillsSoon
        expr: predict_linear(natsrs_disk_free_bytes[1h], 6 * 3600) < 0 and natsrs_disk_free_bytes < natsrs_disk_total_bytes / 2
        for: 15m
        labels: {severity: warning, runbook: a-disk-fills}
        annotations: {summary: "The disk of {{ $labels.instance }} will be full within 6 hours"}
      - alert: NatsConsumerStuck
        # Only the leader knows the backlog. The maxima drop the labels that change with an election or a restart, and keep
        # those of the target, so that a consumer of the same name in another installation does not count.
        expr: |
          max without (server_id, meta_leader, is_meta_leader, stream_leader, is_stream_leader, consumer_leader, is_consumer_leader)
            ({__name__=~"(jetstream|nats)_consumer_num_pending", is_consumer_leader="true"}) > 0
          and
          max without (server_id, meta_leader, is_meta_leader, stream_leader, is_stream_leader, consumer_leader, is_consumer_leader)
            (changes({__name__=~"(jetstream|nats)_consumer_ack_floor_stream_seq"}[10m])) == 0
        for: 10m
        labels: {severity: warning, runbook: a-consumer-is-stuck}
        annotations: {summary: "{{ $labels.stream_name }} > {{ $labels.consumer_name }} has a backlog and does not advance"}
      - alert: NatsDeadLettersWait
        expr: max without (meta_leader, is_meta_leader) (natsrs_consumer_dead_letters_waiting{is_stream_leader="true"}) > 0
        for: 5m
        labels: {severity: warning, runbook: a-consumer-is-stuck}
        annotations: {summary: "{{ $labels.stream_name }} > {{ $labels.consumer_name }} cannot store its dead letters"}
      - alert: NatsMirrorBroken
        expr: |
          {__name__=~"(jetstream|nats)_stream_mirror_active_duration_ns", is_stream_leader="true"} < 0
          or {__name__=~"(jetstream|nats)_stream_mirror_active_duration_ns", is_stream_leader="true"} > 30e9
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.stream_name }} receives nothing from {{ $labels.mirror_name }}"}
      - alert: NatsMetricsIncomplete
        expr: natsrs_metrics_series_dropped > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} omits consumers from /metrics; raise --max_metrics_series"}
      - alert: NatsInternalFault
        expr: increase(natsrs_faults[10m]) > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} had an internal fault; please report it, with the log"}
      - alert: NatsFinding
        # Any warning or critical finding of 'nats-rs doctor', with its own severity.
        expr: natsrs_finding{severity!="notice"} > 0
        for: 2m
        annotations:
          summary: >-
            'nats-rs doctor' finds {{ $labels.rule }} {{ $labels.cause }}:
            {{ $labels.server }} {{ $labels.account }} {{ $labels.stream }} {{ $labels.consumer }}
