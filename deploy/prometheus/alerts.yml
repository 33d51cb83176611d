# Alerts for FleetMQ. They expect one scrape job per cluster, with "fleetmq" in its name, or a shared Kubernetes job that
# copies each pod's namespace and labels.
# docs/operating/monitoring.md says what to do about each, and alerts.test.yml tests them.
groups:
  - name: fleetmq-availability
    rules:
      - alert: FleetMQNodeDown
        expr: up{job=~".*fleetmq.*"} == 0 or up{app_kubernetes_io_name="fleetmq"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot be scraped.'

      - alert: FleetMQBrokerFenced
        # A pod that is deleted or cannot be scheduled is not a scrape target, so FleetMQNodeDown cannot see it.
        expr: |
          max by (job, namespace, app_kubernetes_io_instance) (
            fleetmq_cluster_brokers{state="fenced"} and ignoring (state) fleetmq_raft_is_leader == 1
          ) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} brokers of {{ or $labels.app_kubernetes_io_instance $labels.job }} are not sending heartbeats.'

      - alert: FleetMQNoControllerLeader
        # The second part covers a cluster in which no controller can be scraped.
        expr: |
          sum by (job, namespace, app_kubernetes_io_instance) (fleetmq_raft_is_leader) == 0
            or (count by (job, namespace, app_kubernetes_io_instance) (fleetmq_metadata_age_seconds)
              unless count by (job, namespace, app_kubernetes_io_instance) (fleetmq_raft_is_leader))
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The controllers of {{ or $labels.app_kubernetes_io_instance $labels.job }} have no leader, so partitions cannot fail over.'

      - alert: FleetMQOfflinePartitions
        # Only the leader counts, because a controller that is cut off has stale metadata.
        expr: max by (job, namespace, app_kubernetes_io_instance) (fleetmq_cluster_offline_partitions and fleetmq_raft_is_leader == 1) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} partitions of {{ or $labels.app_kubernetes_io_instance $labels.job }} have no leader.'

      - alert: FleetMQUnderReplicatedPartitions
        expr: max by (job, namespace, app_kubernetes_io_instance) (fleetmq_cluster_under_replicated_partitions and fleetmq_raft_is_leader == 1) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} partitions of {{ or $labels.app_kubernetes_io_instance $labels.job }} have a replica that is out of sync.'

      - alert: FleetMQStaleMetadata
        # The age is -1 until a node first reaches a controller.
        expr: fleetmq_metadata_age_seconds > 30 or fleetmq_metadata_age_seconds < 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot reach a controller.'

      - alert: FleetMQWritesFailing
        # Errors that are the client's fault, such as UNAUTHORIZED, do not count.
        expr: |
          sum without (code) (rate(fleetmq_gateway_writes_total{code=~"DISK_FULL|LIMIT_EXCEEDED|NOT_AVAILABLE|NOT_ENOUGH_REPLICAS|STORAGE_FAILED|TIMEOUT"}[5m]))
            / sum without (code) (rate(fleetmq_gateway_writes_total[5m])) > 0.05
          or
          sum without (code) (rate(fleetmq_broker_writes_total{code=~"DISK_FULL|LIMIT_EXCEEDED|NOT_AVAILABLE|NOT_ENOUGH_REPLICAS|STORAGE_FAILED|TIMEOUT"}[5m]))
            / sum without (code) (rate(fleetmq_broker_writes_total[5m])) > 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the writes at {{ $labels.instance }} are failing.'

  - name: fleetmq-consumers
    rules:
      - alert: FleetMQConsumerLag
        expr: max by (job, namespace, app_kubernetes_io_instance, group, topic) (fleetmq_group_lag_seconds) > 300
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Group {{ $labels.group }} lags by {{ $value | humanizeDuration }} on {{ $labels.topic }}.'

      - alert: FleetMQTransactionStuck
        # By default an open transaction is aborted after at most 15 minutes (transactions.timeout-max-ms).
        expr: fleetmq_broker_oldest_transaction_age_seconds > 900
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'A transaction at {{ $labels.instance }} has been unfinished for {{ $value | humanizeDuration }}.'

  - name: fleetmq-queues
    rules:
      - alert: FleetMQQueueDeadJobs
        expr: max by (job, namespace, app_kubernetes_io_instance, queue) (fleetmq_queue_jobs{state="dead"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Queue {{ $labels.queue }} has {{ $value }} dead jobs.'
          runbook: docs/operating/runbooks.md#jobs-are-dead-or-late

      - alert: FleetMQQueueLongWait
        expr: max by (job, namespace, app_kubernetes_io_instance, queue) (fleetmq_queue_longest_wait_seconds) > 300
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Queue {{ $labels.queue }} has a job that has been due for {{ $value | humanizeDuration }}.'
          runbook: docs/operating/runbooks.md#jobs-are-dead-or-late

      - alert: FleetMQQueueLimitReached
        expr: max by (job, namespace, app_kubernetes_io_instance, queue) (fleetmq_queue_limit_reached) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Queue {{ $labels.queue }} has reached a limit, which holds up its jobs.'
          runbook: docs/operating/runbooks.md#jobs-are-dead-or-late

      - alert: FleetMQQueueScheduleFailing
        expr: max by (job, namespace, app_kubernetes_io_instance, queue) (fleetmq_queue_failing_schedules) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Queue {{ $labels.queue }} has {{ $value }} schedules that cannot add their jobs.'
          runbook: docs/operating/runbooks.md#jobs-are-dead-or-late

  - name: fleetmq-resources
    rules:
      - alert: FleetMQLogFailed
        expr: fleetmq_broker_offline_partitions > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} logs on {{ $labels.instance }} have failed.'

      - alert: FleetMQCorruptionFound
        expr: increase(fleetmq_broker_scrubbed_damage_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} found corrupt data on its disk.'

      - alert: FleetMQDeletionPaused
        expr: fleetmq_broker_deletion_paused == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Retention and compaction are paused on {{ $labels.instance }}, so its disk will fill.'

      - alert: FleetMQBrokerSlow
        expr: fleetmq_broker_demoted == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is demoted because its disk or network is slow, so its partitions have one in-sync replica fewer.'
          runbook: docs/operating/runbooks.md#a-broker-is-slow

      - alert: FleetMQBackupBehind
        # A fenced broker is not told of the backup's progress. Raise the threshold if backup.interval-ms exceeds a minute.
        expr: |
          max by (job, namespace, app_kubernetes_io_instance) (
            fleetmq_broker_backup_lag_seconds unless fleetmq_broker_fenced == 1
          ) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The backup of {{ or $labels.app_kubernetes_io_instance $labels.job }} is {{ $value | humanizeDuration }} behind. Retention and compaction wait for it, so disks will fill.'
          runbook: docs/operating/runbooks.md#the-backup-is-behind

      - alert: FleetMQTieredStorageFailing
        expr: fleetmq_broker_tiering_failing_seconds > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Tiered storage has been failing on {{ $labels.instance }} for {{ $value | humanizeDuration }}. Old records cannot be read, or the disks will fill.'
          runbook: docs/operating/tiered-storage.md#when-something-fails

      - alert: FleetMQDiskAlmostFull
        expr: fleetmq_disk_free_bytes / fleetmq_disk_size_bytes < 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Only {{ $value | humanizePercentage }} of the disk of {{ $labels.instance }} is free.'

      - alert: FleetMQOpenFilesHigh
        expr: fleetmq_open_files / fleetmq_open_files_limit > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its open-file limit.'

      - alert: FleetMQEventLoopLag
        expr: fleetmq_event_loop_lag_seconds{quantile="0.99"} > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The event loop of {{ $labels.instance }} is delayed by {{ $value | humanizeDuration }}.'

  - name: fleetmq-security
    rules:
      - alert: FleetMQCertificateExpiring
        expr: fleetmq_certificate_expiry_time_seconds - time() < 14 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The {{ $labels.certificate }} certificate of {{ $labels.instance }} has {{ $value | humanizeDuration }} left.'

      - alert: FleetMQAuthenticationFailures
        expr: rate(fleetmq_authentication_failures_total[5m]) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} rejects credentials {{ $value | humanize }} times per second.'
