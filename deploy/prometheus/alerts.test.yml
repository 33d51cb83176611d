# Run with `promtool test rules alerts.test.yml`. Each case lists every alert that is firing after 20 minutes.
rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: a node that stays down, but not a restart or another job
    interval: 1m
    input_series:
      - { series: 'up{job="fleetmq",instance="down"}', values: '0x20' }
      - { series: 'up{job="fleetmq",instance="restarted"}', values: '1x18 0 0' }
      - { series: 'up{job="node",instance="other"}', values: '0x20' }
    promql_expr_test:
      - expr: &firing count by (alertname, job, instance, group) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQNodeDown",job="fleetmq",instance="down"}', value: 1 }

  - name: Kubernetes clusters that share a job with each other and with other pods
    interval: 1m
    input_series:
      - { series: 'up{job="pods",instance="down",app_kubernetes_io_name="fleetmq"}', values: '0x20' }
      - { series: 'up{job="pods",instance="other",app_kubernetes_io_name="shop"}', values: '0x20' }
      - { series: 'fleetmq_raft_is_leader{job="pods",instance="c1",namespace="a"}', values: '0x20' }
      - { series: 'fleetmq_raft_is_leader{job="pods",instance="c2",namespace="b"}', values: '1x20' }
      - { series: 'fleetmq_cluster_brokers{job="pods",instance="c1",namespace="a",state="fenced"}', values: '1x20' }
      - { series: 'fleetmq_cluster_brokers{job="pods",instance="c2",namespace="b",state="fenced"}', values: '1x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, namespace) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQNodeDown",instance="down"}', value: 1 }
          - { labels: '{alertname="FleetMQNoControllerLeader",namespace="a"}', value: 1 }
          - { labels: '{alertname="FleetMQBrokerFenced",namespace="b"}', value: 1 }

  - name: controllers without a leader, or none at all
    interval: 1m
    input_series:
      - { series: 'fleetmq_raft_is_leader{job="fleetmq",instance="c1"}', values: '0x20' }
      - { series: 'fleetmq_raft_is_leader{job="fleetmq",instance="c2"}', values: '1x10 0x10' }
      - { series: 'fleetmq_metadata_age_seconds{job="gone",instance="b1"}', values: '1x20' }
      - { series: 'fleetmq_raft_is_leader{job="healthy",instance="c1"}', values: '1x20' }
      - { series: 'fleetmq_metadata_age_seconds{job="healthy",instance="b1"}', values: '1x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQNoControllerLeader",job="fleetmq"}', value: 1 }
          - { labels: '{alertname="FleetMQNoControllerLeader",job="gone"}', value: 1 }

  - name: partitions as the leader sees them, across a leader change
    interval: 1m
    input_series:
      - { series: 'fleetmq_raft_is_leader{job="fleetmq",instance="c1"}', values: '1x14 0x5' }
      - { series: 'fleetmq_raft_is_leader{job="fleetmq",instance="c2"}', values: '0x14 1x5' }
      - { series: 'fleetmq_cluster_offline_partitions{job="fleetmq",instance="c1"}', values: '2x20' }
      - { series: 'fleetmq_cluster_offline_partitions{job="fleetmq",instance="c2"}', values: '2x20' }
      - { series: 'fleetmq_cluster_under_replicated_partitions{job="fleetmq",instance="c1"}', values: '2x20' }
      - { series: 'fleetmq_cluster_under_replicated_partitions{job="fleetmq",instance="c2"}', values: '2x20' }
      - { series: 'fleetmq_raft_is_leader{job="healthy",instance="leader"}', values: '1x20' }
      - { series: 'fleetmq_raft_is_leader{job="healthy",instance="cut-off"}', values: '0x20' }
      - { series: 'fleetmq_cluster_offline_partitions{job="healthy",instance="leader"}', values: '0x20' }
      - { series: 'fleetmq_cluster_offline_partitions{job="healthy",instance="cut-off"}', values: '2x20' }
      - { series: 'fleetmq_cluster_under_replicated_partitions{job="healthy",instance="leader"}', values: '0x20' }
      - { series: 'fleetmq_cluster_under_replicated_partitions{job="healthy",instance="cut-off"}', values: '2x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQOfflinePartitions",job="fleetmq"}', value: 1 }
          - { labels: '{alertname="FleetMQUnderReplicatedPartitions",job="fleetmq"}', value: 1 }

  - name: a node that lost the controllers, and one that never reached them
    interval: 1m
    input_series:
      - { series: 'fleetmq_raft_is_leader{job="fleetmq",instance="c1"}', values: '1x20' }
      - { series: 'fleetmq_metadata_age_seconds{job="fleetmq",instance="lost"}', values: '0+60x20' }
      - { series: 'fleetmq_metadata_age_seconds{job="fleetmq",instance="never"}', values: '-1x20' }
      - { series: 'fleetmq_metadata_age_seconds{job="fleetmq",instance="fresh"}', values: '0.5x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQStaleMetadata",job="fleetmq",instance="lost"}', value: 1 }
          - { labels: '{alertname="FleetMQStaleMetadata",job="fleetmq",instance="never"}', value: 1 }

  - name: failing writes, but not rare failures or denials
    interval: 1m
    input_series:
      - { series: 'fleetmq_gateway_writes_total{job="fleetmq",instance="g1",code="OK"}', values: '0+90x20' }
      - { series: 'fleetmq_gateway_writes_total{job="fleetmq",instance="g1",code="TIMEOUT"}', values: '0+10x20' }
      - { series: 'fleetmq_broker_writes_total{job="fleetmq",instance="b1",code="DISK_FULL"}', values: '0+10x20' }
      - { series: 'fleetmq_broker_writes_total{job="fleetmq",instance="b2",code="OK"}', values: '0+99x20' }
      - { series: 'fleetmq_broker_writes_total{job="fleetmq",instance="b2",code="TIMEOUT"}', values: '0+1x20' }
      - { series: 'fleetmq_gateway_writes_total{job="fleetmq",instance="g2",code="UNAUTHORIZED"}', values: '0+10x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQWritesFailing",job="fleetmq",instance="g1"}', value: 1 }
          - { labels: '{alertname="FleetMQWritesFailing",job="fleetmq",instance="b1"}', value: 1 }

  - name: a stopped group, across a coordinator failover
    interval: 1m
    input_series:
      - { series: 'fleetmq_group_lag_seconds{job="fleetmq",instance="b1",group="stopped",topic="orders"}', values: '0+60x15 stale' }
      - { series: 'fleetmq_group_lag_seconds{job="fleetmq",instance="b2",group="stopped",topic="orders"}', values: '_x15 900+60x5' }
      - { series: 'fleetmq_group_lag_seconds{job="fleetmq",instance="b1",group="busy",topic="orders"}', values: '20x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQConsumerLag",job="fleetmq",group="stopped"}', value: 1 }

  - name: a stuck transaction
    interval: 1m
    input_series:
      - { series: 'fleetmq_broker_oldest_transaction_age_seconds{job="fleetmq",instance="bad"}', values: '0+60x20' }
      - { series: 'fleetmq_broker_oldest_transaction_age_seconds{job="fleetmq",instance="good"}', values: '60x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQTransactionStuck",job="fleetmq",instance="bad"}', value: 1 }

  - name: disks
    interval: 1m
    input_series:
      - { series: 'fleetmq_broker_offline_partitions{job="fleetmq",instance="bad"}', values: '1x20' }
      - { series: 'fleetmq_broker_offline_partitions{job="fleetmq",instance="good"}', values: '0x20' }
      - { series: 'fleetmq_broker_scrubbed_damage_total{job="fleetmq",instance="bad"}', values: '0x10 1x9' }
      - { series: 'fleetmq_broker_scrubbed_damage_total{job="fleetmq",instance="good"}', values: '3x20' }
      - { series: 'fleetmq_broker_deletion_paused{job="fleetmq",instance="bad"}', values: '1x20' }
      - { series: 'fleetmq_broker_deletion_paused{job="fleetmq",instance="good"}', values: '0x20' }
      - { series: 'fleetmq_disk_free_bytes{job="fleetmq",instance="bad"}', values: '9x20' }
      - { series: 'fleetmq_disk_free_bytes{job="fleetmq",instance="good"}', values: '11x20' }
      - { series: 'fleetmq_disk_size_bytes{job="fleetmq",instance="bad"}', values: '100x20' }
      - { series: 'fleetmq_disk_size_bytes{job="fleetmq",instance="good"}', values: '100x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQLogFailed",job="fleetmq",instance="bad"}', value: 1 }
          - { labels: '{alertname="FleetMQCorruptionFound",job="fleetmq",instance="bad"}', value: 1 }
          - { labels: '{alertname="FleetMQDeletionPaused",job="fleetmq",instance="bad"}', value: 1 }
          - { labels: '{alertname="FleetMQDiskAlmostFull",job="fleetmq",instance="bad"}', value: 1 }

  - name: a backup that is behind, but not one that is off, has caught up or has a fenced broker
    interval: 1m
    input_series:
      - { series: 'fleetmq_broker_backup_lag_seconds{job="fleetmq-bad",instance="1"}', values: '0+60x20' }
      - { series: 'fleetmq_broker_backup_lag_seconds{job="fleetmq-bad",instance="2"}', values: '0x20' }
      - { series: 'fleetmq_broker_backup_lag_seconds{job="fleetmq-off",instance="1"}', values: '0x20' }
      - { series: 'fleetmq_broker_backup_lag_seconds{job="fleetmq-recovered",instance="1"}', values: '0+60x18 5 5' }
      - { series: 'fleetmq_broker_backup_lag_seconds{job="fleetmq-good",instance="1"}', values: '10x20' }
      - { series: 'fleetmq_broker_backup_lag_seconds{job="fleetmq-good",instance="2"}', values: '0+60x20' }
      - { series: 'fleetmq_broker_fenced{job="fleetmq-good",instance="2"}', values: '1x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQBackupBehind",job="fleetmq-bad"}', value: 1 }

  - name: tiered storage that keeps failing, but not one that has recovered
    interval: 1m
    input_series:
      - { series: 'fleetmq_broker_tiering_failing_seconds{job="fleetmq",instance="bad"}', values: '0+60x20' }
      - { series: 'fleetmq_broker_tiering_failing_seconds{job="fleetmq",instance="good"}', values: '0+60x18 0 0' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQTieredStorageFailing",job="fleetmq",instance="bad"}', value: 1 }

  - name: a broker that stays demoted, but not one that has returned
    interval: 1m
    input_series:
      - { series: 'fleetmq_broker_demoted{job="fleetmq-bad"}', values: '1x20' }
      - { series: 'fleetmq_broker_demoted{job="fleetmq-good"}', values: '1x18 0 0' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQBrokerSlow",job="fleetmq-bad"}', value: 1 }

  - name: a queue's lasting problems, also when its coordinator moves
    interval: 1m
    input_series:
      - { series: 'fleetmq_queue_jobs{job="fleetmq",queue="bad",state="dead",instance="1"}', values: '2x17 stale' }
      - { series: 'fleetmq_queue_jobs{job="fleetmq",queue="bad",state="dead",instance="2"}', values: '_x18 2 2 2' }
      - { series: 'fleetmq_queue_jobs{job="fleetmq",queue="good",state="dead"}', values: '0x20' }
      - { series: 'fleetmq_queue_jobs{job="fleetmq",queue="good",state="waiting"}', values: '900x20' }
      - { series: 'fleetmq_queue_longest_wait_seconds{job="fleetmq",queue="bad"}', values: '0+60x20' }
      - { series: 'fleetmq_queue_longest_wait_seconds{job="fleetmq",queue="good"}', values: '200x20' }
      - { series: 'fleetmq_queue_limit_reached{job="fleetmq",queue="bad"}', values: '1x20' }
      - { series: 'fleetmq_queue_limit_reached{job="fleetmq",queue="good"}', values: '0x18 1 1' }
      - { series: 'fleetmq_queue_failing_schedules{job="fleetmq",queue="bad"}', values: '1x20' }
      - { series: 'fleetmq_queue_failing_schedules{job="fleetmq",queue="good"}', values: '0x18 1 1' }
    promql_expr_test:
      - expr: count by (alertname, queue) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQQueueDeadJobs",queue="bad"}', value: 1 }
          - { labels: '{alertname="FleetMQQueueLongWait",queue="bad"}', value: 1 }
          - { labels: '{alertname="FleetMQQueueLimitReached",queue="bad"}', value: 1 }
          - { labels: '{alertname="FleetMQQueueScheduleFailing",queue="bad"}', value: 1 }

  - name: open files and the event loop
    interval: 1m
    input_series:
      - { series: 'fleetmq_open_files{job="fleetmq",instance="bad"}', values: '900x20' }
      - { series: 'fleetmq_open_files{job="fleetmq",instance="good"}', values: '700x20' }
      - { series: 'fleetmq_open_files_limit{job="fleetmq",instance="bad"}', values: '1000x20' }
      - { series: 'fleetmq_open_files_limit{job="fleetmq",instance="good"}', values: '1000x20' }
      - { series: 'fleetmq_event_loop_lag_seconds{job="fleetmq",instance="bad",quantile="0.99"}', values: '0.3x20' }
      - { series: 'fleetmq_event_loop_lag_seconds{job="fleetmq",instance="good",quantile="0.99"}', values: '0.01x20' }
      - { series: 'fleetmq_event_loop_lag_seconds{job="fleetmq",instance="good",quantile="1"}', values: '0.3x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQOpenFilesHigh",job="fleetmq",instance="bad"}', value: 1 }
          - { labels: '{alertname="FleetMQEventLoopLag",job="fleetmq",instance="bad"}', value: 1 }

  - name: certificates and logins
    interval: 1m
    input_series:
      - { series: 'fleetmq_certificate_expiry_time_seconds{job="fleetmq",instance="bad",certificate="node"}', values: '1000000x20' }
      - { series: 'fleetmq_certificate_expiry_time_seconds{job="fleetmq",instance="good",certificate="node"}', values: '2000000x20' }
      - { series: 'fleetmq_authentication_failures_total{job="fleetmq",instance="bad"}', values: '0+120x20' }
      - { series: 'fleetmq_authentication_failures_total{job="fleetmq",instance="good"}', values: '0+5x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQCertificateExpiring",job="fleetmq",instance="bad"}', value: 1 }
          - { labels: '{alertname="FleetMQAuthenticationFailures",job="fleetmq",instance="bad"}', value: 1 }
