/**
 * The single catalogue of conditions, in the order in which those of one severity are listed. `docs/reference/conditions.md` is
 * generated from it. A code is never removed or renamed, because alerts name it.
 */

export type Severity = 'warning' | 'error';

/**
 * What cannot be counted on while a condition lasts: its whole node, one replica on that node, or nothing. Its node is its
 * subject if that is a node, and otherwise the node that reports it.
 */
export type Impairs = 'node' | 'replica' | 'nothing';

export interface ConditionEntry {
  /** `error` means that calls are failing or data is at risk. */
  readonly severity: Severity;
  /** `nodes` includes their replicas, and is all that `fleetmq cluster health --nodes` judges. `store` is the backup's store. */
  readonly concerns: 'nodes' | 'applications' | 'store';
  /**
   * `/readyz`, the verdict on losing a server and the choice of leaders follow this. A broken link impairs neither of its ends,
   * because nobody knows which is at fault. The verdict checks the links separately.
   */
  readonly impairs: Impairs;
  /** Marks a warning that fails `fleetmq cluster health`, as every error does, because a node or replica is out of service. */
  readonly isUnhealthy?: true;
  /** How long the state must last before it is reported. Default 0. */
  readonly afterMs?: number;
  /** For the reference page. */
  readonly meaning: string;
  /**
   * An imperative sentence without its capital letter and period. A finding may have a more exact one. In the quoted commands
   * of both, the subject's name replaces TOPIC, QUEUE, GROUP or ID.
   */
  readonly remedy: string;
  /** A heading of `docs/operating/runbooks.md`. */
  readonly runbook: string;
}

const entries = {
  DATA_DIRECTORY_LOST: {
    severity: 'error',
    concerns: 'nodes',
    impairs: 'node',
    meaning: "A running node's data directory was deleted, moved, replaced or unmounted. The node accepts no writes.",
    remedy: 'put the directory back and restart the node; if it is gone, read the runbook before you stop the node',
    runbook: 'the-data-directory-is-lost',
  },
  NO_CONTROLLER_LEADER: {
    severity: 'error',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning:
      'A gateway reaches no controller that leads. Its admin calls fail, and without a quorum no partition fails over.',
    remedy:
      'start a majority of the servers or controllers, or repair the network to them; if most are permanently lost, recover from a survivor with --quorum.recover=true, as the runbook describes',
    runbook: 'most-controllers-are-lost',
  },
  METADATA_LOST: {
    severity: 'error',
    concerns: 'nodes',
    impairs: 'node',
    meaning: 'The controllers lack metadata that a running broker has.',
    remedy: 'start the controllers with their latest data directories, and keep the data of the brokers',
    runbook: 'the-controllers-have-older-or-foreign-metadata',
  },
  CONTROLLER_UNREACHABLE: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'node',
    isUnhealthy: true,
    meaning: 'The controller leader does not hear from a controller.',
    remedy:
      'restart it, or replace it with "fleetmq controller replace ID HOST:PORT", or if it is part of a server, run "fleetmq cluster remove-server ID"',
    runbook: 'change-the-controller-quorum',
  },
  CONTROLLER_CATCHING_UP: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'node',
    isUnhealthy: true,
    meaning: 'A new controller is not a voter yet.',
    remedy: 'wait until it has caught up',
    runbook: 'change-the-controller-quorum',
  },
  NO_BROKERS: {
    severity: 'error',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: 'No broker has registered.',
    remedy: 'start a broker, and check its controllers setting',
    runbook: 'add-drain-or-remove-a-broker',
  },
  BROKER_FENCED: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'node',
    isUnhealthy: true,
    meaning: 'A broker sends no heartbeats, or is still starting.',
    remedy: 'restart the broker, replace it or remove it',
    runbook: 'replace-a-lost-broker',
  },
  BROKER_DRAINING: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    isUnhealthy: true,
    meaning: 'A broker is stopping, or an operator has drained it.',
    remedy: 'remove the broker, or run "fleetmq broker drain ID --cancel"',
    runbook: 'add-drain-or-remove-a-broker',
  },
  BROKER_DEMOTED: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    isUnhealthy: true,
    meaning: 'A broker leads nothing, because its disk or network is much slower than its peers.',
    remedy: 'look for a throttled volume, a failing disk or a congested link',
    runbook: 'a-broker-is-slow',
  },
  DISK_FULL: {
    severity: 'error',
    concerns: 'nodes',
    impairs: 'node',
    meaning:
      'A broker rejects writes, or the controller leader rejects new topics. A controller is impaired only below 256 KiB.',
    remedy: 'enlarge the disk, or delete files or records',
    runbook: 'free-disk-space',
  },
  DELETION_PAUSED: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    isUnhealthy: true,
    meaning: 'A broker started under older metadata, and deletes nothing.',
    remedy: "check the topics' settings, then delete the file deletion-paused in the broker's data directory",
    runbook: 'the-controllers-have-older-or-foreign-metadata',
  },
  PARTITIONS_OFFLINE: {
    severity: 'error',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: 'Partitions have no leader.',
    remedy: 'bring back a broker that has an in-sync replica, or wait if one has just started and is opening its logs',
    runbook: 'the-last-in-sync-replica-is-lost',
  },
  PARTITIONS_UNDER_REPLICATED: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    isUnhealthy: true,
    meaning: 'Partitions have a replica that is out of sync.',
    remedy: 'find the broker that is down or slow',
    runbook: 'a-broker-is-slow',
  },
  PARTITIONS_BELOW_MIN_INSYNC: {
    severity: 'error',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: 'Partitions reject writes, because too few replicas are in sync.',
    remedy: 'bring the missing brokers back, or repair the network between them',
    runbook: 'writes-are-failing',
  },
  TOPIC_UNAVAILABLE: {
    severity: 'error',
    concerns: 'nodes',
    impairs: 'nothing',
    afterMs: 15_000,
    meaning: 'Names a topic with partitions that are offline or below `min.insync.replicas`.',
    remedy: 'find the missing replicas with "fleetmq topic describe TOPIC", and bring their brokers back',
    runbook: 'the-last-in-sync-replica-is-lost',
  },
  FILE_NOT_RESTORED: {
    severity: 'error',
    concerns: 'nodes',
    impairs: 'node',
    meaning: 'A file in use was deleted or replaced, and the node rejects writes until it has written the file again.',
    remedy: 'repair the cause that the message names, and do not stop the node, which has the only copy',
    runbook: 'disk-problems',
  },
  LOG_FAILED: {
    severity: 'error',
    concerns: 'nodes',
    impairs: 'replica',
    meaning: 'An error has closed the log of a replica.',
    remedy: 'check the disk and restart the broker; if the log stays closed and has no other replica, salvage it',
    runbook: 'a-log-does-not-open',
  },
  BATCH_CORRUPT: {
    severity: 'error',
    concerns: 'nodes',
    impairs: 'replica',
    meaning:
      'A replica has corrupt or missing batches that no other in-sync replica has replaced yet. Reads of them fail.',
    remedy: 'run "fleetmq partition repair TOPIC"',
    runbook: 'a-batch-is-corrupt',
  },
  BROKER_UNREACHABLE: {
    severity: 'error',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: 'A gateway or a broker has been unable to reach a broker in service for several seconds.',
    remedy: "check the network, and the broker's advertised address and certificate",
    runbook: 'a-node-cannot-reach-another',
  },
  GATEWAY_CUT_OFF: {
    severity: 'error',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning:
      'A gateway reaches no controller leader, although other nodes do. Its own metric shows `NO_CONTROLLER_LEADER`.',
    remedy: "check that gateway's network, controllers setting and certificate",
    runbook: 'a-node-cannot-reach-another',
  },
  LIMIT_REACHED: {
    severity: 'error',
    concerns: 'applications',
    impairs: 'nothing',
    meaning:
      'In the last 30 s, a capacity that callers share has refused one of them, or the host lacks a resource that writes need, which impairs the node.',
    remedy: 'free some of the capacity',
    runbook: 'a-limit-is-reached',
  },
  QUEUE_STALLED: {
    severity: 'error',
    concerns: 'applications',
    impairs: 'nothing',
    afterMs: 10_000,
    meaning: "A queue's records cannot be read, or its state cannot be stored.",
    remedy: 'repair the cause that the message names, and the queue resumes automatically',
    runbook: 'jobs-are-dead-or-late',
  },
  QUEUE_LIMIT_REACHED: {
    severity: 'error',
    concerns: 'applications',
    impairs: 'nothing',
    afterMs: 10_000,
    meaning: 'A limit keeps a queue from reading or leasing more jobs.',
    remedy: 'run or discard the kind of jobs that the message names',
    runbook: 'jobs-are-dead-or-late',
  },
  QUEUE_FORGETS_EARLY: {
    severity: 'error',
    concerns: 'applications',
    impairs: 'nothing',
    meaning:
      'A memory limit has made a queue forget job IDs or results early, so a duplicate could run, or a result is missing.',
    remedy:
      'set the time that the message names below the one that "fleetmq queue describe QUEUE" says is kept, or raise the limit and wait until that has grown back',
    runbook: 'jobs-are-dead-or-late',
  },
  SCHEDULE_FAILING: {
    severity: 'error',
    concerns: 'applications',
    impairs: 'nothing',
    afterMs: 5_000,
    meaning: 'A schedule cannot add its job.',
    remedy: 'correct the cause, set the schedule again with a valid job, or remove it',
    runbook: 'jobs-are-dead-or-late',
  },
  TRANSACTION_STUCK: {
    severity: 'error',
    concerns: 'applications',
    impairs: 'nothing',
    meaning: 'A transaction has been committing or aborting for 30 s, which holds up consumers.',
    remedy: 'find its partitions with "fleetmq txn describe ID", and make them available',
    runbook: 'a-transaction-is-stuck',
  },
  BACKUP_FAILING: {
    severity: 'error',
    concerns: 'store',
    impairs: 'nothing',
    meaning: 'The backup is failing or behind, cannot delete expired objects, or lacks objects that a restore needs.',
    remedy: 'run "fleetmq backup status", and repair the cause that it names',
    runbook: 'the-backup-is-behind',
  },
  TIERING_FAILING: {
    severity: 'error',
    concerns: 'store',
    impairs: 'nothing',
    meaning: "For a minute, a topic's old records could not move to the store or be read from it.",
    remedy: 'repair the store, and watch the disks meanwhile',
    runbook: 'tiered-storage-is-failing',
  },
  REMOTE_RECORDS_MISSING: {
    severity: 'error',
    concerns: 'store',
    impairs: 'nothing',
    meaning: 'Objects of a tiered topic are missing from the store, or corrupt.',
    remedy:
      'put the objects back, or give up those and all earlier records with "fleetmq topic delete-records TOPIC --partition N --before OFFSET"',
    runbook: 'tiered-storage-is-failing',
  },
  NODE_OUTDATED: {
    severity: 'error',
    concerns: 'nodes',
    impairs: 'node',
    meaning: "A node is too old for the cluster's feature levels, and no longer follows the metadata.",
    remedy: 'upgrade the node',
    runbook: 'a-node-cannot-reach-another',
  },
  OPEN_WITH_USERS: {
    severity: 'warning',
    concerns: 'applications',
    impairs: 'nothing',
    meaning: 'The cluster has users, but a gateway runs in open mode, so every client has full access without a login.',
    remedy:
      'restart every node with security.mode set to secured, or delete the users if the cluster is meant to be open',
    runbook: 'a-cluster-with-users-is-open',
  },
  CONDITIONS_UNKNOWN: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning:
      'A node did not respond, or a gateway stopped reporting in the last 10 minutes, so its conditions are missing.',
    remedy: 'check that the node is running, and the network to it',
    runbook: 'a-node-cannot-reach-another',
  },
  METADATA_STALE: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    afterMs: 10_000,
    meaning: 'A broker or gateway has not heard from any controller, and serves the metadata that it has.',
    remedy: 'check its controllers setting, its certificate and the network',
    runbook: 'a-node-cannot-reach-another',
  },
  CALLS_THROTTLED: {
    severity: 'warning',
    concerns: 'applications',
    impairs: 'nothing',
    meaning:
      'In the last 30 s, a full buffer asked callers to retry, or a caller exceeded a quota or a limit of its own.',
    remedy: 'reduce the load',
    runbook: 'a-limit-is-reached',
  },
  NEAR_CAPACITY: {
    severity: 'warning',
    concerns: 'applications',
    impairs: 'nothing',
    meaning: 'At least 80% of a capacity is in use.',
    remedy: 'free some of the capacity',
    runbook: 'a-limit-is-reached',
  },
  DISK_LOW: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: "At least 80% of the file system of a node's data directory is in use.",
    remedy: 'enlarge the disk, lower the retention or reassign partitions',
    runbook: 'free-disk-space',
  },
  OFFLOADING_EARLY: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: 'In the last 10 minutes, records moved to tiered storage early, because they did not fit on a disk.',
    remedy: 'enlarge the disk, or lower the local retention',
    runbook: 'free-disk-space',
  },
  DISK_SLOW: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: "A broker's disk is slow, but it is not demoted, because it is busy or its peers are as slow.",
    remedy: 'use faster disks, or spread the load over more brokers',
    runbook: 'a-broker-is-slow',
  },
  CORRUPTION_FOUND: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: 'Scrubbing found corrupt data on a disk in the last hour.',
    remedy: 'check the disk',
    runbook: 'disk-problems',
  },
  FILE_RESTORED: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: 'In the last hour, a node restored a file in use that something else had deleted or replaced.',
    remedy: 'keep cleanup jobs and other programs out of the data directory',
    runbook: 'disk-problems',
  },
  ERASURE_BLOCKED: {
    severity: 'warning',
    concerns: 'applications',
    impairs: 'nothing',
    meaning: 'A data directory has a file that FleetMQ does not know, so no erasure can be confirmed as gone.',
    remedy: 'check what the file is, and delete it or move it out of the data directory',
    runbook: 'an-unknown-file-blocks-an-erasure',
  },
  TASK_FAILING: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: 'A background task, such as retention or a measurement of the host, is failing or has stalled.',
    remedy: 'repair the cause that the message names, and the task resumes automatically',
    runbook: 'disk-problems',
  },
  TRANSACTION_OPEN: {
    severity: 'warning',
    concerns: 'applications',
    impairs: 'nothing',
    meaning: 'A transaction has been open for a minute, and consumers of committed records wait for it.',
    remedy: 'wait for its producer, or run "fleetmq txn abort ID"',
    runbook: 'a-transaction-is-stuck',
  },
  RECORDS_DELETED_UNREAD: {
    severity: 'warning',
    concerns: 'applications',
    impairs: 'nothing',
    meaning:
      'Records were deleted before a group committed them. If the running group skips them, this lasts another hour.',
    remedy:
      'stop the group and run "fleetmq group seek GROUP --to earliest", or delete it if it is unused; a backup may still have the records',
    runbook: 'a-group-is-lagging',
  },
  GROUP_NEAR_RETENTION: {
    severity: 'warning',
    concerns: 'applications',
    impairs: 'nothing',
    meaning: "A group is behind by over half of a topic's `retention.ms` or `retention.bytes`, so it may lose records.",
    remedy: "raise the topic's retention, and start or add consumers; or delete the group if it is unused",
    runbook: 'a-group-is-lagging',
  },
  JOB_STALLED: {
    severity: 'warning',
    concerns: 'applications',
    impairs: 'nothing',
    meaning:
      'A job has run for `broker.stall-warning-ms` without reporting new progress. Later jobs with its key wait for it.',
    remedy:
      'if its handler hangs, restart the worker and give it a timeoutMs; a job that is only slow can report its progress',
    runbook: 'jobs-are-dead-or-late',
  },
  MEMBER_STALLED: {
    severity: 'warning',
    concerns: 'applications',
    impairs: 'nothing',
    meaning:
      "A group's member has committed none of its waiting records for `broker.stall-warning-ms` or for the timeout of its `Subscribe`, or was just removed for that reason.",
    remedy: 'restart the member, or free its partitions with "fleetmq group remove-member GROUP MEMBER"',
    runbook: 'a-group-is-lagging',
  },
  BACKUP_STORE_NOT_SHARED: {
    severity: 'warning',
    concerns: 'store',
    impairs: 'nothing',
    meaning:
      "A broker cannot find the backup's newest restore point, so the backup stops once that broker leads a partition.",
    remedy: 'give every broker the same backup.url, in a bucket or on a shared file system',
    runbook: 'the-backup-is-behind',
  },
  CANNOT_LOSE_SERVER: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: 'A cluster of several servers would stop, in whole or in part, if the wrong one failed now.',
    remedy: 'run "fleetmq cluster servers" to see what the cluster is doing or waiting for',
    runbook: 'add-replace-or-remove-a-server',
  },
  TOPIC_NOT_REPLICATED: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: 'A topic has a single replica although there are more brokers, so one lost disk loses its records.',
    remedy: 'run "fleetmq partition move TOPIC -r 3", or accept the risk by setting min.insync.replicas=1 on the topic',
    runbook: 'reassign-partitions',
  },
  QUEUE_UNATTENDED: {
    severity: 'warning',
    concerns: 'applications',
    impairs: 'nothing',
    afterMs: 45_000,
    meaning: 'A queue that is not paused has waiting jobs and no workers.',
    remedy: 'start a worker, or run "fleetmq queue pause QUEUE"',
    runbook: 'jobs-are-dead-or-late',
  },
  QUEUE_DEAD_JOBS: {
    severity: 'warning',
    concerns: 'applications',
    impairs: 'nothing',
    meaning: 'A queue has jobs that have used all their attempts.',
    remedy: 'fix the cause and run "fleetmq queue retry QUEUE --dead", discard them, or set queue.dead.ms',
    runbook: 'jobs-are-dead-or-late',
  },
  IMPORT_UNFINISHED: {
    severity: 'warning',
    concerns: 'applications',
    impairs: 'nothing',
    meaning: 'An import keeps its topics closed. It may still be running.',
    remedy: 'if "fleetmq import kafka" has stopped, run it again to resume the import, or add --abandon',
    runbook: 'other-problems',
  },
  CERTIFICATE_EXPIRING: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning:
      'A certificate in use has expired, is not valid yet, or expires within 14 days and a third of its lifetime. A node whose own certificate has expired is impaired.',
    remedy: 'replace its file with a renewed certificate, which needs no restart',
    runbook: 'a-certificate-is-expiring',
  },
  NODE_CRASHING: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: 'A node has restarted after a crash three times in a row, most recently in the last 15 minutes.',
    remedy: "find the cause at the end of the node's previous log, or an out-of-memory kill in the kernel log",
    runbook: 'a-node-keeps-crashing',
  },
  CLOCK_SKEW: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: "A node's clock differs from other nodes' by over 1 s, or from its clients' by over a minute.",
    remedy: 'compare the clocks with a reliable source, and synchronize the wrong one with NTP',
    runbook: 'a-clock-is-wrong',
  },
  CLOCK_JUMPED: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    meaning: "A node's clock has just jumped by over 5 s, or is behind a time that the node had already reached.",
    remedy: 'compare the clock with a reliable source, and synchronize it with NTP if it is wrong',
    runbook: 'a-clock-is-wrong',
  },
  REASSIGNMENT_STALLED: {
    severity: 'warning',
    concerns: 'nodes',
    impairs: 'nothing',
    afterMs: 10_000,
    meaning: 'A reassignment waits for a broker that is down, or has come no closer to its end for 20 s.',
    remedy: 'cancel the reassignment and restart it with a higher --throttle, or reduce the write rate',
    runbook: 'reassign-partitions',
  },
} as const satisfies Record<string, ConditionEntry>;

export type ConditionCode = keyof typeof entries;

export const conditionCatalogue: Readonly<Record<ConditionCode, ConditionEntry>> = entries;
