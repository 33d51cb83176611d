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
    promql_expr_test:
      - expr: count by (alertname, instance, namespace) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQNodeDown",instance="down"}', value: 1 }
          - { labels: '{alertname="FleetMQNoControllerLeader",namespace="a"}', value: 1 }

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

  - name: a queue's lasting problems, also when its coordinator moves
    interval: 1m
    input_series:
      - { series: 'fleetmq_queue_longest_wait_seconds{job="fleetmq",queue="bad"}', values: '0+60x20' }
      - { series: 'fleetmq_queue_longest_wait_seconds{job="fleetmq",queue="good"}', values: '200x20' }
    promql_expr_test:
      - expr: count by (alertname, queue) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQQueueLongWait",queue="bad"}', value: 1 }

  - name: open files and the event loop
    interval: 1m
    input_series:
      - { series: 'fleetmq_event_loop_lag_seconds{job="fleetmq",instance="bad",quantile="0.99"}', values: '0.3x20' }
      - { series: 'fleetmq_event_loop_lag_seconds{job="fleetmq",instance="good",quantile="0.99"}', values: '0.01x20' }
      - { series: 'fleetmq_event_loop_lag_seconds{job="fleetmq",instance="good",quantile="1"}', values: '0.3x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQEventLoopLag",job="fleetmq",instance="bad"}', value: 1 }

  - name: logins
    interval: 1m
    input_series:
      - { series: 'fleetmq_authentication_failures_total{job="fleetmq",instance="bad"}', values: '0+120x20' }
      - { series: 'fleetmq_authentication_failures_total{job="fleetmq",instance="good"}', values: '0+5x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQAuthenticationFailures",job="fleetmq",instance="bad"}', value: 1 }

  - name: each condition has exactly one alert, except for a drained broker
    interval: 1m
    input_series:
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="PARTITIONS_OFFLINE",severity="error",subject="partitions_offline"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="LOG_FAILED",severity="error",subject="log_failed"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="BROKER_FENCED",severity="warning",subject="broker_fenced"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="PARTITIONS_UNDER_REPLICATED",severity="warning",subject="partitions_under_replicated"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="METADATA_STALE",severity="warning",subject="metadata_stale"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="BROKER_DEMOTED",severity="warning",subject="broker_demoted"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="TRANSACTION_OPEN",severity="warning",subject="transaction_open"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="TRANSACTION_STUCK",severity="error",subject="transaction_stuck"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="QUEUE_DEAD_JOBS",severity="warning",subject="queue a"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="QUEUE_LIMIT_REACHED",severity="error",subject="queue a"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="SCHEDULE_FAILING",severity="error",subject="queue a"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="CORRUPTION_FOUND",severity="warning",subject="corruption_found"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="DELETION_PAUSED",severity="warning",subject="deletion_paused"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="BACKUP_FAILING",severity="error",subject="backup_failing"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="TIERING_FAILING",severity="error",subject="tiering_failing"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="DISK_LOW",severity="warning",subject="disk_low"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="CERTIFICATE_EXPIRING",severity="warning",subject="certificate_expiring"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="NODE_CRASHING",severity="warning",subject="broker 1"}', values: '1x17 stale' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="BROKER_DRAINING",severity="warning",subject="broker_draining"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="DISK_FULL",severity="error",subject="disk_full"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="NEAR_CAPACITY",severity="warning",subject="near_capacity"}', values: '1x20' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="n1",code="NEAR_CAPACITY",severity="warning",subject="files",setting="LimitNOFILE"}', values: '1x20' }
    promql_expr_test:
      - expr: count by (alertname, queue) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQError"}', value: 1 }
          - { labels: '{alertname="FleetMQWarning"}', value: 1 }
          - { labels: '{alertname="FleetMQOfflinePartitions"}', value: 1 }
          - { labels: '{alertname="FleetMQLogFailed"}', value: 1 }
          - { labels: '{alertname="FleetMQBrokerFenced"}', value: 1 }
          - { labels: '{alertname="FleetMQUnderReplicatedPartitions"}', value: 1 }
          - { labels: '{alertname="FleetMQStaleMetadata"}', value: 1 }
          - { labels: '{alertname="FleetMQBrokerSlow"}', value: 1 }
          - { labels: '{alertname="FleetMQTransactionStuck"}', value: 2 }
          - { labels: '{alertname="FleetMQQueueDeadJobs",queue="a"}', value: 1 }
          - { labels: '{alertname="FleetMQQueueLimitReached",queue="a"}', value: 1 }
          - { labels: '{alertname="FleetMQQueueScheduleFailing",queue="a"}', value: 1 }
          - { labels: '{alertname="FleetMQCorruptionFound"}', value: 1 }
          - { labels: '{alertname="FleetMQDeletionPaused"}', value: 1 }
          - { labels: '{alertname="FleetMQNodeCrashing"}', value: 1 }
          - { labels: '{alertname="FleetMQBackupBehind"}', value: 1 }
          - { labels: '{alertname="FleetMQTieredStorageFailing"}', value: 1 }
          - { labels: '{alertname="FleetMQDiskAlmostFull"}', value: 1 }
          - { labels: '{alertname="FleetMQOpenFilesHigh"}', value: 1 }
          - { labels: '{alertname="FleetMQCertificateExpiring"}', value: 1 }

  - name: a condition that moves to another node keeps firing, and one that is short or has ended does not fire
    interval: 1m
    input_series:
      - { series: 'fleetmq_conditions{job="fleetmq",instance="c1",code="PARTITIONS_UNDER_REPLICATED",severity="warning",subject="cluster"}', values: '1x14 stale' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="c2",code="PARTITIONS_UNDER_REPLICATED",severity="warning",subject="cluster"}', values: '_x15 1x5' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="b1",code="DISK_FULL",severity="error",subject="broker 1"}', values: '1x17 stale' }
      - { series: 'fleetmq_conditions{job="fleetmq",instance="b2",code="LIMIT_REACHED",severity="error",subject="broker 2"}', values: '_x19 1 1' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="FleetMQUnderReplicatedPartitions",job="fleetmq"}', value: 1 }
