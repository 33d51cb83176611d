# Alerts for FleetMQ. They expect one scrape job per cluster, with "fleetmq" in its name, or a shared Kubernetes job that
# copies each pod's namespace and labels.
# alerts.test.yml tests them. docs/reference/alerts.md is generated from the rules, and from the comments above them.
# Each runbook_url starts with the external label fleetmq_manual, such as https://mq.example.com/docs.
groups:
  # The nodes decide what is wrong. These rules only choose how long a condition may last before someone is told.
  - name: fleetmq-conditions
    rules:
      # Any error that has no alert of its own, including those of later releases.
      - alert: FleetMQError
        expr: |
          max by (job, namespace, app_kubernetes_io_instance, code, subject, setting) (
            fleetmq_conditions{severity="error",code!~"PARTITIONS_OFFLINE|LOG_FAILED|BATCH_CORRUPT|TRANSACTION_STUCK|QUEUE_LIMIT_REACHED|SCHEDULE_FAILING|BACKUP_FAILING|TIERING_FAILING"}
          )
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ or $labels.app_kubernetes_io_instance $labels.job }} reports {{ $labels.code }} for {{ $labels.subject }}. Run "fleetmq cluster health".'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/reference/conditions.html'

      # Any warning that has no alert of its own, including those of later releases, except BROKER_DRAINING.
      - alert: FleetMQWarning
        expr: |
          max by (job, namespace, app_kubernetes_io_instance, code, subject, setting) (
            fleetmq_conditions{severity="warning",setting!="LimitNOFILE",code!~"BROKER_FENCED|PARTITIONS_UNDER_REPLICATED|METADATA_STALE|BROKER_DEMOTED|TRANSACTION_OPEN|QUEUE_DEAD_JOBS|CORRUPTION_FOUND|DELETION_PAUSED|DISK_LOW|CERTIFICATE_EXPIRING|NODE_CRASHING|BROKER_DRAINING"}
          )
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.app_kubernetes_io_instance $labels.job }} reports {{ $labels.code }} for {{ $labels.subject }}. Run "fleetmq cluster health".'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/reference/conditions.html'

      - alert: FleetMQOfflinePartitions
        expr: max by (job, namespace, app_kubernetes_io_instance) (fleetmq_conditions{code="PARTITIONS_OFFLINE"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Partitions of {{ or $labels.app_kubernetes_io_instance $labels.job }} have no leader.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#the-last-in-sync-replica-is-lost'

      - alert: FleetMQLogFailed
        expr: fleetmq_conditions{code=~"LOG_FAILED|BATCH_CORRUPT"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} logs on {{ $labels.instance }} have failed.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/reference/conditions.html'

      # It fires even if the broker is no longer a scrape target.
      - alert: FleetMQBrokerFenced
        expr: max by (job, namespace, app_kubernetes_io_instance, subject) (fleetmq_conditions{code="BROKER_FENCED"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'In {{ or $labels.app_kubernetes_io_instance $labels.job }}, {{ $labels.subject }} is not sending heartbeats.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#replace-a-lost-broker'

      - alert: FleetMQUnderReplicatedPartitions
        expr: max by (job, namespace, app_kubernetes_io_instance) (fleetmq_conditions{code="PARTITIONS_UNDER_REPLICATED"})
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Partitions of {{ or $labels.app_kubernetes_io_instance $labels.job }} have a replica that is out of sync.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#a-broker-is-slow'

      - alert: FleetMQStaleMetadata
        expr: fleetmq_conditions{code="METADATA_STALE"}
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot reach a controller.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#a-node-cannot-reach-another'

      - alert: FleetMQBrokerSlow
        expr: max by (job, namespace, app_kubernetes_io_instance, subject) (fleetmq_conditions{code="BROKER_DEMOTED"})
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'In {{ or $labels.app_kubernetes_io_instance $labels.job }}, {{ $labels.subject }} is demoted because its disk or network is slow.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#a-broker-is-slow'

      - alert: FleetMQTransactionStuck
        expr: fleetmq_conditions{code=~"TRANSACTION_OPEN|TRANSACTION_STUCK"}
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'At {{ $labels.instance }}, {{ $labels.subject }} is unfinished.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#a-transaction-is-stuck'

      - alert: FleetMQQueueDeadJobs
        expr: max by (job, namespace, app_kubernetes_io_instance, subject) (fleetmq_conditions{code="QUEUE_DEAD_JOBS"})
        for: 5m
        labels: { severity: warning, queue: '{{ reReplaceAll "^queue " "" $labels.subject }}' }
        annotations:
          summary: 'In {{ or $labels.app_kubernetes_io_instance $labels.job }}, {{ $labels.subject }} has dead jobs.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#jobs-are-dead-or-late'

      - alert: FleetMQQueueLimitReached
        expr: max by (job, namespace, app_kubernetes_io_instance, subject) (fleetmq_conditions{code="QUEUE_LIMIT_REACHED"})
        for: 5m
        labels: { severity: warning, queue: '{{ reReplaceAll "^queue " "" $labels.subject }}' }
        annotations:
          summary: 'In {{ or $labels.app_kubernetes_io_instance $labels.job }}, {{ $labels.subject }} has reached a limit, which holds up its jobs.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#jobs-are-dead-or-late'

      - alert: FleetMQQueueScheduleFailing
        expr: max by (job, namespace, app_kubernetes_io_instance, subject) (fleetmq_conditions{code="SCHEDULE_FAILING"})
        for: 5m
        labels: { severity: warning, queue: '{{ reReplaceAll "^queue " "" $labels.subject }}' }
        annotations:
          summary: 'In {{ or $labels.app_kubernetes_io_instance $labels.job }}, {{ $labels.subject }} has a schedule that cannot add its job.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#jobs-are-dead-or-late'

      - alert: FleetMQCorruptionFound
        expr: fleetmq_conditions{code="CORRUPTION_FOUND"}
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} found corrupt data on its disk.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#disk-problems'

      - alert: FleetMQDeletionPaused
        expr: fleetmq_conditions{code="DELETION_PAUSED"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Retention and compaction are paused on {{ $labels.instance }}, so its disk will fill.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#the-controllers-have-older-or-foreign-metadata'

      - alert: FleetMQBackupBehind
        expr: max by (job, namespace, app_kubernetes_io_instance) (fleetmq_conditions{code="BACKUP_FAILING"})
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The backup of {{ or $labels.app_kubernetes_io_instance $labels.job }} is failing or behind. Retention and compaction may wait for it, so disks will fill.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#the-backup-is-behind'

      - alert: FleetMQTieredStorageFailing
        expr: fleetmq_conditions{code="TIERING_FAILING"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Tiered storage is failing on {{ $labels.instance }} for {{ $labels.subject }}. Old records cannot be read, or the disks will fill.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#tiered-storage-is-failing'

      - alert: FleetMQDiskAlmostFull
        expr: fleetmq_conditions{code="DISK_LOW"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'At least 80% of the disk of {{ $labels.instance }} is in use.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#free-disk-space'

      # It fires only for the open-file limit.
      - alert: FleetMQOpenFilesHigh
        expr: fleetmq_conditions{code="NEAR_CAPACITY",setting="LimitNOFILE"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses at least 80% of its open-file limit.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#a-limit-is-reached'

      - alert: FleetMQCertificateExpiring
        expr: fleetmq_conditions{code="CERTIFICATE_EXPIRING"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'A certificate of {{ $labels.instance }} is about to expire, has expired or is not valid yet.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#a-certificate-is-expiring'

      # The series has a gap at every crash, so this fires even if only some scrapes reach the node.
      - alert: FleetMQNodeCrashing
        expr: max by (job, namespace, app_kubernetes_io_instance, subject) (max_over_time(fleetmq_conditions{code="NODE_CRASHING"}[5m]))
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.subject }} of {{ or $labels.app_kubernetes_io_instance $labels.job }} keeps crashing.'
          runbook: docs/reference/conditions.md
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#a-node-keeps-crashing'

  # A node cannot report its own absence.
  - name: fleetmq-availability
    rules:
      # Scrapes of a node fail. Restart or [replace it](docs/operating/runbooks.md#replace-a-lost-broker).
      - alert: FleetMQNodeDown
        expr: up{job=~".*fleetmq.*"} == 0 or up{app_kubernetes_io_name="fleetmq"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot be scraped.'

      # [No controller is the leader](docs/operating/runbooks.md#most-controllers-are-lost).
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

  # Only you know what is normal for your applications, so adjust these thresholds.
  - name: fleetmq-load
    rules:
      # Over 5% of a node's [writes fail](docs/operating/runbooks.md#writes-are-failing), through no fault of the client.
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

      # A [group's lag](docs/operating/runbooks.md#a-group-is-lagging) exceeds 5 min.
      - alert: FleetMQConsumerLag
        expr: max by (job, namespace, app_kubernetes_io_instance, group, topic) (fleetmq_group_lag_seconds) > 300
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Group {{ $labels.group }} lags by {{ $value | humanizeDuration }} on {{ $labels.topic }}.'

      # A queue's longest wait exceeds 5 min. Raise the threshold if a backlog is intended.
      - alert: FleetMQQueueLongWait
        expr: max by (job, namespace, app_kubernetes_io_instance, queue) (fleetmq_queue_longest_wait_seconds) > 300
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Queue {{ $labels.queue }} has a job that has been due for {{ $value | humanizeDuration }}.'
          runbook: docs/operating/runbooks.md#jobs-are-dead-or-late
          runbook_url: '{{ or $externalLabels.fleetmq_manual "http://127.0.0.1:7600/docs" }}/operating/runbooks.html#jobs-are-dead-or-late'

      # The 99th percentile of event-loop delay exceeds 250 ms. Add CPU or nodes.
      - alert: FleetMQEventLoopLag
        expr: fleetmq_event_loop_lag_seconds{quantile="0.99"} > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The event loop of {{ $labels.instance }} is delayed by {{ $value | humanizeDuration }}.'

      # A node rejects over one credential per second. [The audit log](docs/operating/security.md#the-audit-log) names the client.
      - alert: FleetMQAuthenticationFailures
        expr: rate(fleetmq_authentication_failures_total[5m]) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} rejects credentials {{ $value | humanize }} times per second.'
