# Alert rules for Walrus. The thresholds are starting points; adjust them to your cluster's disks and traffic.
# WalrusTargetDown expects the scrape job to be named walrus.
#
# A reader's series moves to another node with each rollover, and may be absent for a scrape in between.
# The rules about readers therefore drop the labels of the node, and look back two minutes.
groups:
  - name: walrus
    rules:
      - alert: WalrusTargetDown
        expr: up{job="walrus"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}. The node is down or unreachable."
      - alert: WalrusClusterFailing
        expr: max by (job) (walrus_health) == 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The cluster cannot serve some requests. 'walrus cluster health' says why, and what to do."
      - alert: WalrusClusterDegraded
        expr: max by (job) (walrus_health) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A node is out of service, or a repair is unfinished. 'walrus cluster health' says why, and what to do."
      - alert: WalrusStorageFailed
        expr: walrus_storage_failed == 1
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.node }} acknowledges nothing. Fix its disk and restart it."
      - alert: WalrusNoLease
        expr: walrus_lease_left_seconds == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.node }} cannot write, because its heartbeats do not reach the metadata leader."
      - alert: WalrusNoMetadataLeader
        expr: walrus_raft_leader == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.node }} sees no majority. Topics cannot be created or rolled over."
      - alert: WalrusNodeDown
        expr: walrus_nodes_live < walrus_nodes
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A node is down. 'walrus cluster health' shows which one."
      - alert: WalrusClockSkew
        expr: abs(walrus_clock_skew_seconds) > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} has a wrong clock, which delays retention. Check its time synchronization."
      - alert: WalrusCertificateExpiring
        expr: walrus_certificate_left_seconds < 14 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The TLS certificate of node {{ $labels.node }}, or one of its issuers, expires in less than 14 days. Renew it."
      - alert: WalrusCertificateExpiringToday
        expr: walrus_certificate_left_seconds < 86400
        labels: {severity: critical}
        annotations:
          summary: "The TLS certificate of node {{ $labels.node }}, or one of its issuers, has expired or expires within a day. Renew it now."
      - alert: WalrusReloadFailed
        expr: walrus_reload_failed == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} cannot use its changed certificate or tokens, and would not start with them. 'walrus cluster health' says why."
      - alert: WalrusSegmentStalled
        expr: walrus_segments_stalled > 0
        labels: {severity: warning}
        annotations:
          summary: "A topic or a replica repair is stuck on node {{ $labels.node }}. 'walrus cluster health' and the log name the segment and the cause."
      - alert: WalrusReplicasMissing
        expr: walrus_segments_underreplicated > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Missing replicas are not being copied. There are too few nodes, or a disk is full."
      - alert: WalrusSegmentsLost
        expr: walrus_segments_lost > 0
        labels: {severity: critical}
        annotations:
          summary: "Entries are lost unless a removed node returns."
      - alert: WalrusDamagedEntries
        expr: walrus_recovery_damaged > 0
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} cannot read an entry. 'walrus wal verify' locates the damage."
      - alert: WalrusDiskLow
        expr: walrus_disk_free_bytes < 10e9
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.node }} will soon refuse appends with STORAGE_FULL. Set a retention limit or add a node."
      - alert: WalrusDiskNearlyFull
        expr: walrus_disk_nearly_full == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} has a nearly full disk, so new segments avoid it. Set a retention limit or add a node."
      - alert: WalrusSegmentsMisplaced
        expr: walrus_segments_misplaced > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Some segments have several replicas in one zone. 'walrus cluster health' has the details."
      - alert: WalrusSlowDisk
        expr: rate(walrus_sync_seconds_sum[5m]) / rate(walrus_sync_seconds_count[5m]) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} syncs slowly, which delays every durable acknowledgement."
      - alert: WalrusCursorLagGrowing
        expr: >-
          max by (job, topic, partition, cursor) (max_over_time(walrus_cursor_lag[2m])) > 10000
          and deriv(max by (job, topic, partition, cursor) (max_over_time(walrus_cursor_lag[2m]))[10m:1m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Cursor {{ $labels.cursor }} of topic {{ $labels.topic }} is slower than the producers."
      - alert: WalrusGroupBehind
        expr: max by (job, topic, partition, group) (max_over_time(walrus_group_oldest_age_seconds[2m])) > 600
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} of topic {{ $labels.topic }} has too few workers, or they are down."
      - alert: WalrusKafkaLagGrowing
        expr: >-
          max by (job, topic, group) (max_over_time(walrus_kafka_group_lag[2m])) > 10000
          and deriv(max by (job, topic, group) (max_over_time(walrus_kafka_group_lag[2m]))[10m:1m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Kafka consumer group {{ $labels.group }} is slower than the producers of topic {{ $labels.topic }}."
      - alert: WalrusTransactionStuck
        expr: walrus_transaction_oldest_age_seconds > 300
        labels: {severity: warning}
        annotations:
          summary: "A transaction that node {{ $labels.node }} coordinates has been unfinished for more than 5 minutes, and may hold back readers. 'walrus transaction list' shows it."
      - alert: WalrusLimitNear
        expr: walrus_limit_used_ratio > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} has used more than 80% of the limit {{ $labels.limit }}. 'walrus cluster health' says what to do."
      - alert: WalrusScrubOverdue
        expr: walrus_scrub_overdue == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} has not finished a scrub for two intervals, so damage may go unnoticed. See 'walrus cluster scrub --status'."
      - alert: WalrusScrubFoundDamage
        expr: increase(walrus_scrub_damaged_segments_total[1d]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A scrub has found damage on node {{ $labels.node }}. Check its disk; 'walrus cluster health' shows any damage that is not repaired."
      - alert: WalrusObjectStoreUnusable
        expr: max by (job) (walrus_health_reason{reason="object_store_unusable"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A node cannot use the object store, so the disks fill up and history may be unreadable. 'walrus cluster health' says why."
      - alert: WalrusUploadsBehind
        expr: max by (job) (walrus_tiered_pending_bytes) > 10e9
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "More than 10 GB are waiting to be uploaded to the object store. 'walrus topic list' shows the topics."
      - alert: WalrusDeadLetters
        expr: max by (job, topic, partition, group) (max_over_time(walrus_group_dead_letters[2m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} of topic {{ $labels.topic }} has entries that reached the delivery limit. 'walrus group redrive' delivers them again."
      - alert: WalrusHeavyForwarding
        expr: rate(walrus_forwarded_entries_total[5m]) > 10000
        for: 15m
        labels: {severity: info}
        annotations:
          summary: "Clients are writing to node {{ $labels.node }}, which does not lead their topics."
