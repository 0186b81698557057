# Unit tests of the alert rules: promtool test rules walrus-alerts-test.yml
# Every rule needs a test in which it fires, and one in which it stays quiet.
# Unless a test says otherwise, node 1 is healthy and node 2 is not.
rule_files: [walrus-alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="walrus",instance="n1"}', values: 1+0x90}
      - {series: 'up{job="walrus",instance="n2"}', values: 0+0x90}
    alert_rule_test:
      - alertname: WalrusTargetDown
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: critical, job: "walrus", instance: "n2"}
            exp_annotations:
              summary: "Prometheus cannot scrape n2. The node is down or unreachable."
  - interval: 1m
    input_series:
      - {series: 'walrus_health{job="walrus",node="1"}', values: 0+0x90}
      - {series: 'walrus_health{job="walrus",node="2"}', values: 1+0x40 2+0x50}
    alert_rule_test:
      - alertname: WalrusClusterDegraded
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, job: "walrus"}
            exp_annotations:
              summary: "A node is out of service, or a repair is unfinished. 'walrus cluster health' says why, and what to do."
      - alertname: WalrusClusterFailing
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: critical, job: "walrus"}
            exp_annotations:
              summary: "The cluster cannot serve some requests. 'walrus cluster health' says why, and what to do."
  - interval: 1m
    input_series:
      - {series: 'walrus_storage_failed{node="1"}', values: 0+0x90}
      - {series: 'walrus_storage_failed{node="2"}', values: 1+0x90}
    alert_rule_test:
      - alertname: WalrusStorageFailed
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: critical, node: "2"}
            exp_annotations:
              summary: "Node 2 acknowledges nothing. Fix its disk and restart it."
  - interval: 1m
    input_series:
      - {series: 'walrus_lease_left_seconds{node="1"}', values: 1+0x90}
      - {series: 'walrus_lease_left_seconds{node="2"}', values: 0+0x90}
    alert_rule_test:
      - alertname: WalrusNoLease
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: critical, node: "2"}
            exp_annotations:
              summary: "Node 2 cannot write, because its heartbeats do not reach the metadata leader."
  - interval: 1m
    input_series:
      - {series: 'walrus_raft_leader{node="1"}', values: 3+0x90}
      - {series: 'walrus_raft_leader{node="2"}', values: 0+0x90}
    alert_rule_test:
      - alertname: WalrusNoMetadataLeader
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: critical, node: "2"}
            exp_annotations:
              summary: "Node 2 sees no majority. Topics cannot be created or rolled over."
  - interval: 1m
    input_series:
      - {series: 'walrus_nodes_live{node="1"}', values: 3+0x90}
      - {series: 'walrus_nodes_live{node="2"}', values: 2+0x90}
      - {series: 'walrus_nodes{node="1"}', values: 3+0x90}
      - {series: 'walrus_nodes{node="2"}', values: 3+0x90}
    alert_rule_test:
      - alertname: WalrusNodeDown
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, node: "2"}
            exp_annotations:
              summary: "A node is down. 'walrus cluster health' shows which one."
  - interval: 1m
    input_series:
      - {series: 'walrus_clock_skew_seconds{node="1"}', values: 1+0x90}
      - {series: 'walrus_clock_skew_seconds{node="2"}', values: -3+0x90}
    alert_rule_test:
      - alertname: WalrusClockSkew
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, node: "2"}
            exp_annotations:
              summary: "Node 2 has a wrong clock, which delays retention. Check its time synchronization."
  - interval: 1m
    input_series:
      - {series: 'walrus_segments_stalled{node="1"}', values: 0+0x90}
      - {series: 'walrus_segments_stalled{node="2"}', values: 1+0x90}
    alert_rule_test:
      - alertname: WalrusSegmentStalled
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, node: "2"}
            exp_annotations:
              summary: "A topic or a replica repair is stuck on node 2. 'walrus cluster health' and the log name the segment and the cause."
  - interval: 1m
    input_series:
      - {series: 'walrus_segments_underreplicated{node="1"}', values: 0+0x40 4+0x50}
      - {series: 'walrus_segments_underreplicated{node="2"}', values: 4+0x90}
    alert_rule_test:
      - alertname: WalrusReplicasMissing
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, node: "2"}
            exp_annotations:
              summary: "Missing replicas are not being copied. There are too few nodes, or a disk is full."
  - interval: 1m
    input_series:
      - {series: 'walrus_segments_lost{node="1"}', values: 0+0x90}
      - {series: 'walrus_segments_lost{node="2"}', values: 1+0x90}
    alert_rule_test:
      - alertname: WalrusSegmentsLost
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: critical, node: "2"}
            exp_annotations:
              summary: "Entries are lost unless a removed node returns."
  - interval: 1m
    input_series:
      - {series: 'walrus_recovery_damaged{node="1"}', values: 0+0x90}
      - {series: 'walrus_recovery_damaged{node="2"}', values: 1+0x90}
    alert_rule_test:
      - alertname: WalrusDamagedEntries
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, node: "2"}
            exp_annotations:
              summary: "Node 2 cannot read an entry. 'walrus wal verify' locates the damage."
  - interval: 1m
    input_series:
      - {series: 'walrus_disk_free_bytes{node="1"}', values: 20e9+0x90}
      - {series: 'walrus_disk_free_bytes{node="2"}', values: 9e9+0x90}
    alert_rule_test:
      - alertname: WalrusDiskLow
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: critical, node: "2"}
            exp_annotations:
              summary: "Node 2 will soon refuse appends with STORAGE_FULL. Set a retention limit or add a node."
  - interval: 1m
    input_series:
      - {series: 'walrus_disk_nearly_full{node="1"}', values: 0+0x90}
      - {series: 'walrus_disk_nearly_full{node="2"}', values: 1+0x90}
    alert_rule_test:
      - alertname: WalrusDiskNearlyFull
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, node: "2"}
            exp_annotations:
              summary: "Node 2 has a nearly full disk, so new segments avoid it. Set a retention limit or add a node."
  - interval: 1m
    input_series:
      - {series: 'walrus_segments_misplaced{node="1"}', values: 0+0x40 4+0x50}
      - {series: 'walrus_segments_misplaced{node="2"}', values: 4+0x90}
    alert_rule_test:
      - alertname: WalrusSegmentsMisplaced
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, node: "2"}
            exp_annotations:
              summary: "Some segments have several replicas in one zone. 'walrus cluster health' has the details."
  - interval: 1m
    input_series:
      - {series: 'walrus_sync_seconds_sum{node="1"}', values: 0+1x90}
      - {series: 'walrus_sync_seconds_sum{node="2"}', values: 0+10x90}
      - {series: 'walrus_sync_seconds_count{node="1"}', values: 0+100x90}
      - {series: 'walrus_sync_seconds_count{node="2"}', values: 0+100x90}
    alert_rule_test:
      - alertname: WalrusSlowDisk
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, node: "2"}
            exp_annotations:
              summary: "Node 2 syncs slowly, which delays every durable acknowledgement."
  - interval: 1m
    input_series:
      - {series: 'walrus_cursor_lag{node="1",topic="clicks",cursor="audit"}', values: 90000-100x90}
      - {series: 'walrus_cursor_lag{node="2",topic="orders",cursor="audit"}', values: 20000+100x90}
    alert_rule_test:
      - alertname: WalrusCursorLagGrowing
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, topic: "orders", cursor: "audit"}
            exp_annotations:
              summary: "Cursor audit of topic orders is slower than the producers."
  - interval: 1m
    input_series:
      - {series: 'walrus_group_oldest_age_seconds{node="1",topic="clicks",group="billing"}', values: 5+0x90}
      - {series: 'walrus_group_oldest_age_seconds{node="2",topic="orders",group="billing"}', values: 0+60x90}
    alert_rule_test:
      - alertname: WalrusGroupBehind
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, topic: "orders", group: "billing"}
            exp_annotations:
              summary: "Group billing of topic orders has too few workers, or they are down."
  - interval: 1m
    input_series:
      - {series: 'walrus_kafka_group_lag{node="1",topic="clicks",group="billing"}', values: 0+10x90}
      - {series: 'walrus_kafka_group_lag{node="2",topic="orders",group="billing"}', values: 20000+100x90}
    alert_rule_test:
      - alertname: WalrusKafkaLagGrowing
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, topic: "orders", group: "billing"}
            exp_annotations:
              summary: "Kafka consumer group billing is slower than the producers of topic orders."
  - interval: 1m
    input_series:
      - {series: 'walrus_group_dead_letters{node="1",topic="clicks",group="billing"}', values: 0+0x90}
      - {series: 'walrus_group_dead_letters{node="2",topic="orders",group="billing"}', values: 2+0x90}
    alert_rule_test:
      - alertname: WalrusDeadLetters
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, topic: "orders", group: "billing"}
            exp_annotations:
              summary: "Group billing of topic orders has entries that reached the delivery limit. 'walrus group redrive' delivers them again."
  - interval: 1m
    input_series:
      - {series: 'walrus_forwarded_entries_total{node="1"}', values: 0+60000x90}
      - {series: 'walrus_forwarded_entries_total{node="2"}', values: 0+900000x90}
    alert_rule_test:
      - alertname: WalrusHeavyForwarding
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: info, node: "2"}
            exp_annotations:
              summary: "Clients are writing to node 2, which does not lead their topics."
  - interval: 1m
    input_series:
      - {series: 'walrus_certificate_left_seconds{node="1"}', values: 2000000-60x90}
      - {series: 'walrus_certificate_left_seconds{node="2"}', values: 90000-60x90}
      # A node without TLS.
      - {series: 'walrus_certificate_left_seconds{node="3"}', values: NaN+0x90}
    alert_rule_test:
      - alertname: WalrusCertificateExpiring
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, node: "2"}
            exp_annotations:
              summary: "The TLS certificate of node 2, or one of its issuers, expires in less than 14 days. Renew it."
      - {alertname: WalrusCertificateExpiringToday, eval_time: 30m, exp_alerts: []}
      - alertname: WalrusCertificateExpiringToday
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: critical, node: "2"}
            exp_annotations:
              summary: "The TLS certificate of node 2, or one of its issuers, has expired or expires within a day. Renew it now."
  - interval: 1m
    input_series:
      # The certificate of node 1 is replaced a moment before its key.
      - {series: 'walrus_reload_failed{node="1",files="tls"}', values: 0+0x79 1 0+0x10}
      - {series: 'walrus_reload_failed{node="2",files="tokens"}', values: 1+0x90}
    alert_rule_test:
      - alertname: WalrusReloadFailed
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, node: "2", files: "tokens"}
            exp_annotations:
              summary: "Node 2 cannot use its changed certificate or tokens, and would not start with them. 'walrus cluster health' says why."
  - interval: 1m
    input_series:
      - {series: 'walrus_transaction_oldest_age_seconds{node="1"}', values: 45+0x90}
      - {series: 'walrus_transaction_oldest_age_seconds{node="2"}', values: 0+60x9 0+0x80}
      # These readers have caught up, and only markers and aborted records follow them.
      - {series: 'walrus_cursor_lag{node="1",topic="clicks",cursor="audit"}', values: 20001+0x90}
      - {series: 'walrus_kafka_group_lag{node="1",topic="clicks",group="search"}', values: 20001+0x90}
    alert_rule_test:
      - alertname: WalrusTransactionStuck
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, node: "2"}
            exp_annotations:
              summary: "A transaction that node 2 coordinates has been unfinished for more than 5 minutes, and may hold back readers. 'walrus transaction list' shows it."
      - {alertname: WalrusTransactionStuck, eval_time: 12m, exp_alerts: []}
      - {alertname: WalrusCursorLagGrowing, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusKafkaLagGrowing, eval_time: 80m, exp_alerts: []}
  - interval: 1m
    input_series:
      - {series: 'walrus_limit_used_ratio{node="1",limit="topics"}', values: 0.5+0x20}
      - {series: 'walrus_limit_used_ratio{node="2",limit="connections"}', values: 0.9+0x20}
    alert_rule_test:
      - {alertname: WalrusLimitNear, eval_time: 3m, exp_alerts: []}
      - alertname: WalrusLimitNear
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, node: "2", limit: "connections"}
            exp_annotations:
              summary: "Node 2 has used more than 80% of the limit connections. 'walrus cluster health' says what to do."
  - interval: 1m
    input_series:
      - {series: 'walrus_scrub_overdue{node="1"}', values: 0+0x80}
      - {series: 'walrus_scrub_overdue{node="2"}', values: 1+0x80}
      - {series: 'walrus_scrub_damaged_segments_total{node="2"}', values: 0+0x40 1+0x40}
    alert_rule_test:
      - {alertname: WalrusScrubOverdue, eval_time: 30m, exp_alerts: []}
      - alertname: WalrusScrubOverdue
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, node: "2"}
            exp_annotations:
              summary: "Node 2 has not finished a scrub for two intervals, so damage may go unnoticed. See 'walrus cluster scrub --status'."
      - {alertname: WalrusScrubFoundDamage, eval_time: 30m, exp_alerts: []}
      - alertname: WalrusScrubFoundDamage
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, node: "2"}
            exp_annotations:
              summary: "A scrub has found damage on node 2. Check its disk; 'walrus cluster health' shows any damage that is not repaired."
  - interval: 1m
    input_series:
      - {series: 'walrus_health_reason{job="walrus",node="1",reason="object_store_unusable"}', values: 0+0x40 1+0x40}
    alert_rule_test:
      - {alertname: WalrusObjectStoreUnusable, eval_time: 43m, exp_alerts: []}
      - alertname: WalrusObjectStoreUnusable
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, job: walrus}
            exp_annotations:
              summary: "A node cannot use the object store, so the disks fill up and history may be unreadable. 'walrus cluster health' says why."
  - interval: 1m
    input_series:
      - {series: 'walrus_tiered_pending_bytes{job="walrus",node="1"}', values: 0+0x40 20e9+0x40}
    alert_rule_test:
      - {alertname: WalrusUploadsBehind, eval_time: 43m, exp_alerts: []}
      - alertname: WalrusUploadsBehind
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, job: walrus}
            exp_annotations:
              summary: "More than 10 GB are waiting to be uploaded to the object store. 'walrus topic list' shows the topics."
  - name: a healthy node raises no alert
    interval: 1m
    input_series:
      - {series: 'up{job="walrus",instance="n1"}', values: 1+0x90}
      - {series: 'walrus_health{job="walrus",node="1"}', values: 0+0x90}
      - {series: 'walrus_storage_failed{node="1"}', values: 0+0x90}
      - {series: 'walrus_lease_left_seconds{node="1"}', values: 1+0x90}
      - {series: 'walrus_raft_leader{node="1"}', values: 3+0x90}
      - {series: 'walrus_nodes_live{node="1"}', values: 3+0x90}
      - {series: 'walrus_nodes{node="1"}', values: 3+0x90}
      - {series: 'walrus_clock_skew_seconds{node="1"}', values: 1+0x90}
      - {series: 'walrus_segments_stalled{node="1"}', values: 0+0x90}
      - {series: 'walrus_segments_underreplicated{node="1"}', values: 0+0x40 4+0x50}
      - {series: 'walrus_segments_lost{node="1"}', values: 0+0x90}
      - {series: 'walrus_recovery_damaged{node="1"}', values: 0+0x90}
      - {series: 'walrus_disk_free_bytes{node="1"}', values: 20e9+0x90}
      - {series: 'walrus_disk_nearly_full{node="1"}', values: 0+0x90}
      - {series: 'walrus_segments_misplaced{node="1"}', values: 0+0x40 4+0x50}
      - {series: 'walrus_sync_seconds_sum{node="1"}', values: 0+1x90}
      - {series: 'walrus_sync_seconds_count{node="1"}', values: 0+100x90}
      - {series: 'walrus_cursor_lag{node="1",topic="orders",cursor="audit"}', values: 90000-100x90}
      - {series: 'walrus_group_oldest_age_seconds{node="1",topic="orders",group="billing"}', values: 5+0x90}
      - {series: 'walrus_kafka_group_lag{node="1",topic="orders",group="billing"}', values: 0+10x90}
      - {series: 'walrus_group_dead_letters{node="1",topic="orders",group="billing"}', values: 0+0x90}
      - {series: 'walrus_forwarded_entries_total{node="1"}', values: 0+60000x90}
      - {series: 'walrus_certificate_left_seconds{node="1"}', values: 2000000-60x90}
      - {series: 'walrus_reload_failed{node="1",files="tls"}', values: 0+0x79 1 0+0x10}
      - {series: 'walrus_transaction_oldest_age_seconds{node="1"}', values: 45+0x90}
      - {series: 'walrus_limit_used_ratio{node="1",limit="topics"}', values: 0.5+0x90}
      - {series: 'walrus_scrub_overdue{node="1"}', values: 0+0x80}
      - {series: 'walrus_scrub_damaged_segments_total{node="1"}', values: 0+0x90}
    alert_rule_test:
      - {alertname: WalrusTargetDown, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusClusterFailing, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusClusterDegraded, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusStorageFailed, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusNoLease, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusNoMetadataLeader, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusNodeDown, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusClockSkew, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusCertificateExpiring, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusCertificateExpiringToday, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusReloadFailed, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusSegmentStalled, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusReplicasMissing, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusSegmentsLost, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusDamagedEntries, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusDiskLow, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusDiskNearlyFull, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusSegmentsMisplaced, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusSlowDisk, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusCursorLagGrowing, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusGroupBehind, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusKafkaLagGrowing, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusTransactionStuck, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusLimitNear, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusScrubOverdue, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusScrubFoundDamage, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusDeadLetters, eval_time: 80m, exp_alerts: []}
      - {alertname: WalrusHeavyForwarding, eval_time: 80m, exp_alerts: []}
  - name: stuck readers move to another node every ten minutes, and each move misses a scrape
    interval: 1m
    input_series:
      - {series: 'walrus_cursor_lag{instance="n1",node="1",topic="orders",cursor="audit"}', values: 20000+1000x8 stale}
      - {series: 'walrus_cursor_lag{instance="n2",node="2",topic="orders",cursor="audit"}', values: _x10 30000+1000x8 stale}
      - {series: 'walrus_cursor_lag{instance="n3",node="3",topic="orders",cursor="audit"}', values: _x20 40000+1000x8 stale}
      - {series: 'walrus_kafka_group_lag{instance="n1",node="1",topic="orders",group="billing"}', values: 20000+1000x8 stale}
      - {series: 'walrus_kafka_group_lag{instance="n2",node="2",topic="orders",group="billing"}', values: _x10 30000+1000x8 stale}
      - {series: 'walrus_kafka_group_lag{instance="n3",node="3",topic="orders",group="billing"}', values: _x20 40000+1000x8 stale}
      - {series: 'walrus_group_oldest_age_seconds{instance="n1",node="1",topic="orders",group="billing"}', values: 20000+1000x8 stale}
      - {series: 'walrus_group_oldest_age_seconds{instance="n2",node="2",topic="orders",group="billing"}', values: _x10 30000+1000x8 stale}
      - {series: 'walrus_group_oldest_age_seconds{instance="n3",node="3",topic="orders",group="billing"}', values: _x20 40000+1000x8 stale}
      - {series: 'walrus_group_dead_letters{instance="n1",node="1",topic="orders",group="billing"}', values: 20000+1000x8 stale}
      - {series: 'walrus_group_dead_letters{instance="n2",node="2",topic="orders",group="billing"}', values: _x10 30000+1000x8 stale}
      - {series: 'walrus_group_dead_letters{instance="n3",node="3",topic="orders",group="billing"}', values: _x20 40000+1000x8 stale}
    alert_rule_test:
      - alertname: WalrusCursorLagGrowing
        eval_time: 29m
        exp_alerts:
          - exp_labels: {severity: warning, topic: "orders", cursor: "audit"}
            exp_annotations:
              summary: "Cursor audit of topic orders is slower than the producers."
      - alertname: WalrusKafkaLagGrowing
        eval_time: 29m
        exp_alerts:
          - exp_labels: {severity: warning, topic: "orders", group: "billing"}
            exp_annotations:
              summary: "Kafka consumer group billing is slower than the producers of topic orders."
      - alertname: WalrusGroupBehind
        eval_time: 29m
        exp_alerts:
          - exp_labels: {severity: warning, topic: "orders", group: "billing"}
            exp_annotations:
              summary: "Group billing of topic orders has too few workers, or they are down."
      - alertname: WalrusDeadLetters
        eval_time: 29m
        exp_alerts:
          - exp_labels: {severity: warning, topic: "orders", group: "billing"}
            exp_annotations:
              summary: "Group billing of topic orders has entries that reached the delivery limit. 'walrus group redrive' delivers them again."
      # The readers have been deleted.
      - {alertname: WalrusCursorLagGrowing, eval_time: 32m, exp_alerts: []}
      - {alertname: WalrusKafkaLagGrowing, eval_time: 32m, exp_alerts: []}
      - {alertname: WalrusGroupBehind, eval_time: 32m, exp_alerts: []}
      - {alertname: WalrusDeadLetters, eval_time: 32m, exp_alerts: []}
