/** The cluster's continuous backup, and restoring from it. docs/operating/backup.md describes both. */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { type Timestamp, timestampFromMs, timestampMs } from '@bufbuild/protobuf/wkt';
import {
  BackupService,
  type GetBackupStatusResponse,
  RestoreState,
  type RestoreSummary,
  type ClusterBackup as WireBackup,
  type BackupProblem as WireProblem,
} from '@fleetmq/gen/client/backup';
import { DomainError } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { checkBody, durationMs } from '../rpc/errors.ts';
import { sleep } from '../rpc/retry.ts';
import { countRule, objectRule, toSettings } from './arguments.ts';
import type {
  BackupProblem,
  BackupStatus,
  ClusterBackup,
  PlanRestoreOptions,
  RestoreOptions,
  RestorePlan,
  RestoreProgress,
  VerifyOptions,
  VerifyProgress,
} from './backup-types.ts';
import type { AdminCalls } from './calls.ts';

const { method } = BackupService;
/** These calls read from the store or wait for it. */
const longCallMs = 30 * 60_000;
const pollMs = 200;
const states: Readonly<Record<number, RestoreProgress['state']>> = {
  [RestoreState.INACTIVE]: 'inactive',
  [RestoreState.RUNNING]: 'running',
  [RestoreState.BLOCKED]: 'blocked',
  [RestoreState.DONE]: 'done',
};

/**
 * `admin.backup`, which reports on the backup, verifies it and restores from it. All methods but `status` and
 * `unfinishedRestores` need ALTER on the cluster. They throw INVALID_CONFIG if the brokers have no store, and
 * BACKUP_STORE_FAILED if the store cannot be used.
 *
 * @see docs/operating/backup.md
 */
export class Backup {
  readonly #calls: AdminCalls;

  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /** Returns how far behind the backup is, or undefined if backup is off. */
  async status(options: CallBounds = {}): Promise<BackupStatus | undefined> {
    const response = await this.#status(checkBounds('backup.status()', options));
    const { url, coordinatorId, backupTime, laggingPartitionCount, restoreIds, blockedRestoreIds } = response;
    if (url === '') return undefined;
    return {
      url,
      coordinatorId,
      backupTimeMs: timeOf(backupTime),
      lagMs: response.lag ? durationMs(response.lag) : 0,
      intervalMs: response.interval ? durationMs(response.interval) : 0,
      retentionMs: response.retention ? durationMs(response.retention) : 0,
      problem: response.problem || undefined,
      laggingPartitionCount,
      laggingPartitions: response.laggingPartitions.map(problemOf),
      restoreIds,
      blockedRestoreIds,
      isHeld: response.held,
      expiryProblem: response.expiryProblem || undefined,
      unrestored: response.unrestored || undefined,
      isEmpty: response.empty,
      sharesDisk: response.sharesDisk,
      ...(response.excludedTopics.length > 0 && { excludedTopics: response.excludedTopics }),
    };
  }

  /**
   * Returns the IDs of the unfinished restores, or undefined if the brokers have neither `backup.url` nor
   * `backup.restore-url`.
   */
  async unfinishedRestores(options: CallBounds = {}): Promise<readonly string[] | undefined> {
    const { url, restoreUrl, restoreIds } = await this.#status(checkBounds('backup.unfinishedRestores()', options));
    return url === '' && restoreUrl === '' ? undefined : restoreIds;
  }

  /**
   * Accepts the cluster's data as the backup's newest state, although the status has `isHeld` or `unrestored`, and then
   * works like `sync`. Newer data in the store can then be restored only by its time, until it expires.
   *
   * `reclaim` also declares that no copy of the cluster, such as a cloned VM, needs the store. Expired objects are then
   * deleted again, including old records that only a copy still has in its topics.
   *
   * @throws INVALID_REQUEST if `reclaim` is set and a copy may still be running.
   */
  async resume(options: CallBounds & { readonly reclaim?: boolean | undefined } = {}): Promise<number> {
    const { reclaim = false, ...given } = checkCall('backup.resume()', options, { reclaim: is.boolean });
    const bounds = { timeoutMs: longCallMs, ...given };
    const request = { clientId: this.#calls.clientId, reclaim };
    const { backupTime } = await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(method.resumeBackup, request, call), 'resume backup'),
    );
    return timeOf(backupTime) ?? 0;
  }

  /**
   * Waits until everything that is committed now is in the store, and returns the backup's time. Default timeout: 30
   * minutes.
   */
  async sync(options: CallBounds = {}): Promise<number> {
    const bounds = { timeoutMs: longCallMs, ...checkBounds('backup.sync()', options) };
    const { backupTime } = await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(method.syncBackup, { clientId: this.#calls.clientId }, call), 'sync backup'),
    );
    return timeOf(backupTime) ?? 0;
  }

  /** Lists the backups in the store, most recent first. They may be of other clusters. */
  async list(options: CallBounds = {}): Promise<readonly ClusterBackup[]> {
    const bounds = { timeoutMs: longCallMs, ...checkBounds('backup.list()', options) };
    const { clusters } = await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(method.listBackups, { clientId: this.#calls.clientId }, call), 'list backups'),
    );
    return clusters.map(backupOf);
  }

  /**
   * Reads a whole backup, checks its checksums and continuity, and returns the final progress. The backup is intact if
   * that has no problems.
   */
  async verify(options: VerifyOptions = {}): Promise<VerifyProgress> {
    const rules = { clusterId: is.string, onProgress: is.function };
    const { clusterId = '', onProgress, ...bounds } = checkCall('backup.verify()', options, rules);
    const { input, output } = method.verifyBackup;
    const request = toBinary(input, create(input, { clientId: this.#calls.clientId, clusterId }));
    return await this.#calls.idempotent(bounds, async (channel) => {
      const signal = bounds.signal ?? new AbortController().signal;
      let progress: VerifyProgress | undefined;
      for await (const bytes of channel.rawServerStream(method.verifyBackup, request, { signal, keepsSlot: true })) {
        const message = fromBinary(output, bytes);
        progress = {
          clusterId: message.clusterId,
          checkedObjects: Number(message.checkedObjects),
          totalObjects: Number(message.totalObjects),
          checkedBytes: Number(message.checkedBytes),
          totalBytes: Number(message.totalBytes),
          problems: [...(progress?.problems ?? []), ...message.problems.map(problemOf)],
        };
        onProgress?.(progress);
      }
      if (progress === undefined) throw new DomainError('NOT_AVAILABLE', 'the verification ended without a result');
      return progress;
    });
  }

  /**
   * Works out what a restore would do, and changes nothing in the cluster. Pass the plan's ID to `restore`.
   *
   * @throws BACKUP_NOT_FOUND, or TOPIC_ALREADY_EXISTS if it would overwrite a topic.
   * @example
   * const plan = await client.admin.backup.plan({ topic: 'orders', as: 'orders-yesterday', at: Date.now() - 86_400_000 });
   * await client.admin.backup.restore(plan.restoreId);
   */
  async plan(options: PlanRestoreOptions = {}): Promise<RestorePlan> {
    const name = is.rule('a topic name', (value) => is.string.accepts(value) && value !== '');
    const time = is.rule(
      'a Date or milliseconds since 1970',
      (value) =>
        (value instanceof Date || typeof value === 'number') &&
        Number(value) >= 0 &&
        Number(value) < 253_402_300_800_000,
    );
    const rules = {
      clusterId: is.string,
      topic: name,
      as: name,
      at: time,
      replicationFactor: countRule,
      config: objectRule,
      confirmOpen: is.boolean,
    };
    const {
      clusterId = '',
      topic = '',
      as: newName = '',
      at,
      replicationFactor = 0,
      config,
      confirmOpen = false,
      ...bounds
    } = checkCall('backup.plan()', options, rules);
    const request = {
      clientId: this.#calls.clientId,
      clusterId,
      topic,
      newName,
      replicationFactor,
      config: toSettings(config),
      confirmOpen,
      ...(at !== undefined && { time: timestampFromMs(Math.floor(Number(at))) }),
    };
    const { summary } = await this.#calls.idempotent({ timeoutMs: longCallMs, ...bounds }, async (channel, call) =>
      checkBody(await channel.unary(method.planRestore, request, call), 'plan restore'),
    );
    return planOf(summary);
  }

  /**
   * Starts or resumes a planned restore, and waits until it is no longer running. The restore runs in the cluster, so
   * it continues if this call is aborted. Check the result's `state`: a restore that finds missing or corrupt objects
   * is `blocked`, and can be resumed with `partial`. Tiered topics open before that, which `onProgress` reports as
   * `isOpen`. `timeoutMs` applies to each request.
   *
   * @throws BACKUP_CORRUPT if the plan has problems and `partial` is not set.
   */
  async restore(restoreId: string, options: RestoreOptions = {}): Promise<RestoreProgress> {
    checkArgument('restoreId', restoreId, is.string);
    const {
      partial = false,
      onProgress,
      ...given
    } = checkCall('backup.restore()', options, { partial: is.boolean, onProgress: is.function });
    const bounds = { timeoutMs: longCallMs, ...given };
    const request = { clientId: this.#calls.clientId, restoreId, partial };
    await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(method.startRestore, request, call), 'start restore'),
    );
    for (;;) {
      const progress = await this.progress(restoreId, bounds);
      onProgress?.(progress);
      if (progress.state !== 'running') return progress;
      await sleep(pollMs, this.#calls.ports.timers, bounds.signal);
    }
  }

  /** Returns the progress of a restore. `status` lists the unfinished ones. */
  async progress(restoreId: string, options: CallBounds = {}): Promise<RestoreProgress> {
    checkArgument('restoreId', restoreId, is.string);
    const request = { clientId: this.#calls.clientId, restoreId };
    const response = await this.#calls.idempotent(checkBounds('backup.progress()', options), async (channel, call) =>
      checkBody(await channel.unary(method.getRestore, request, call), 'get restore'),
    );
    this.#calls.noteVersion(response.metadataVersion);
    return {
      plan: planOf(response.summary),
      state: states[response.state] ?? 'running',
      isOpen: response.topicsOpen || states[response.state] === 'done',
      restoredOffsets: Number(response.restoredOffsets),
      totalOffsets: Number(response.totalOffsets),
      problems: response.problems.map(problemOf),
      retrying: response.retrying || undefined,
    };
  }

  #status(bounds: CallBounds): Promise<GetBackupStatusResponse> {
    const request = { clientId: this.#calls.clientId };
    return this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(method.getBackupStatus, request, call), 'get backup status'),
    );
  }
}

function backupOf(backup: WireBackup): ClusterBackup {
  const { clusterId, name, own, earliestTime, latestTime, originClusterId, originTime, topics, problem } = backup;
  return {
    clusterId,
    name: name || undefined,
    isOwn: own,
    isAtRestoreUrl: backup.atRestoreUrl,
    origin: originTime && { clusterId: originClusterId, timeMs: timestampMs(originTime) },
    earliestTimeMs: timeOf(earliestTime) ?? 0,
    latestTimeMs: timeOf(latestTime),
    topics: topics.map(({ name, partitionCount, offsetCount, deletedTime }) => {
      return { name, partitionCount, offsetCount: Number(offsetCount), deletedTimeMs: timeOf(deletedTime) };
    }),
    problem: problem || undefined,
  };
}

function planOf(summary: RestoreSummary | undefined): RestorePlan {
  if (summary === undefined) throw new DomainError('UNKNOWN_ERROR', 'the response has no restore plan');
  const { restoreId, clusterId, groupCount, userCount, aclCount, quotaCount, notes } = summary;
  return {
    restoreId,
    clusterId,
    source: summary.source && backupOf(summary.source),
    timeMs: timeOf(summary.time) ?? 0,
    isWholeCluster: summary.wholeCluster,
    topics: summary.topics.map(({ name, sourceName, partitionCount, replicationFactor, offsetCount }) => {
      return { name, sourceName, partitionCount, replicationFactor, offsetCount: Number(offsetCount) };
    }),
    groupCount,
    userCount,
    aclCount,
    quotaCount,
    notes,
    problems: summary.problems.map(problemOf),
  };
}

function problemOf({ topic, partition, startOffset, endOffset, reason }: WireProblem): BackupProblem {
  return { topic, partition, startOffset: Number(startOffset), endOffset: Number(endOffset), reason };
}

function timeOf(time: Timestamp | undefined): number | undefined {
  return time && timestampMs(time);
}
