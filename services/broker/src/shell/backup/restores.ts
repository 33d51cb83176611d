/**
 * The coordinator's part in a restore. It creates the topics, polls their leaders until all records are committed,
 * stores the groups' offsets and the queues' state, and then opens all topics at once. The restore is done when the
 * leaders have also copied the objects that tiered topics have borrowed, and a restore point refers to the copies.
 *
 * The plan and a record of the finished steps are stored, and the topics name their restore, so any later
 * coordinator continues it. Every step is safe to repeat.
 */
import type { MessageInitShape } from '@bufbuild/protobuf';
import type { RestorePlan, RestoreRecord } from '@fleetmq/gen/broker/archive';
import { BackupPeerService } from '@fleetmq/gen/broker/backup';
import { type GetRestoreResponseSchema, RestoreState } from '@fleetmq/gen/client/backup';
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import type { PartitionImage, TopicImage } from '@fleetmq/metadata';
import type { ControllerCalls } from '@fleetmq/metadata/link';
import { apiVersion, chunksOf, DomainError, isDomainError, type Logger, pause, type Timers } from '@fleetmq/shared';
import { keyOf } from '../../domain/backup/position.ts';
import { borrowedOffsets, borrowedSpans } from '../../domain/tiering/borrowing.ts';
import { toPlain } from '../../wire/backup/numbers.ts';
import type { BrokerCalls } from '../cluster/broker-calls.ts';
import type { Archive } from '../store/archive.ts';
import { type CoordinatorStateOptions, restoreOffsets, restoreQueue } from './coordinator-state.ts';
import type { Identity } from './identity.ts';
import { Problems } from './problems.ts';
import type { RestorePlans } from './restore-plans.ts';

export interface RestoresOptions extends CoordinatorStateOptions {
  readonly plans: RestorePlans;
  readonly identity: Pick<Identity, 'recordOrigin'>;
  readonly calls: ControllerCalls;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly isCoordinator: () => boolean;
  /** Resolves once a complete restore point has the cluster's current state, or with the reason why none does. */
  readonly backUp?: () => Promise<string | undefined>;
  /** Returns the backup that a plan restores. */
  readonly archiveOf: (plan: RestorePlan) => Archive;
}

interface Restore {
  readonly restoreId: string;
  readonly plan: RestorePlan;
  record: RestoreRecord;
  /** The restored offsets of each partition, and those that are done. */
  readonly progress: Map<string, number>;
  readonly done: Set<string>;
  problems: Problems;
  retrying: string;
  /** Whether the leaders should read the missing objects again. */
  isResumed: boolean;
  leaderlessPolls: number;
}

const pollMs = 200;
const retryMs = 1_000;
const failoverMs = 5_000;
const callTimeoutMs = 30_000;

export class Restores {
  readonly #options: RestoresOptions;
  /** The restores that wait for an operator, because objects are missing or corrupt. */
  readonly blocked: Set<string> = new Set();
  /** The running restores whose topics have borrowed objects, or whose copies are not in a restore point yet. */
  readonly #borrowing = new Set<string>();
  readonly #running = new Map<string, { readonly restore: Promise<Restore>; readonly ended: Promise<void> }>();

  constructor(options: RestoresOptions) {
    this.#options = options;
  }

  /** @deprecated Use `Backup.plans`. */
  savePlan(plan: RestorePlan, signal: AbortSignal): Promise<void> {
    return this.#options.plans.savePlan(plan, signal);
  }

  /** @deprecated Use `Backup.plans`. */
  async readPlan(restoreId: string, signal: AbortSignal): Promise<RestorePlan> {
    return (await this.#options.plans.readPlan(restoreId, signal)).plan;
  }

  /** The restores that still need their source. */
  get unfinished(): string[] {
    return [...new Set([...this.closed, ...borrowedOffsets(this.#options.watch.image).keys(), ...this.#borrowing])];
  }

  /** The restores that have not opened their topics yet. */
  get closed(): string[] {
    return [...new Set(this.#options.watch.image.topics().flatMap(({ restoreId }) => restoreId ?? []))];
  }

  /** Continues the unfinished restores, if this broker is the coordinator. Call it whenever that may be needed. */
  attend(): void {
    if (!this.#options.isCoordinator() || this.#options.signal.aborted) return;
    for (const restoreId of this.unfinished) {
      if (this.#running.has(restoreId)) continue;
      const restore = this.#load(restoreId, this.#options.signal);
      const ended = this.#run(restore).finally(() => {
        this.#running.delete(restoreId);
        this.blocked.delete(restoreId);
        this.#borrowing.delete(restoreId);
        this.attend();
      });
      this.#running.set(restoreId, { restore, ended });
    }
  }

  async idle(): Promise<void> {
    await Promise.all(Array.from(this.#running.values(), ({ ended }) => ended));
  }

  /** Resolves once the restore's first topics exist, after which it continues without the caller. */
  async start(restoreId: string, partial: boolean, signal: AbortSignal): Promise<void> {
    const { image } = this.#options.watch;
    const restore = await this.#find(restoreId, signal);
    const { plan, record } = restore;
    const isRunning = this.#isRunning(restore);
    if (this.#isFinished(restore) && !isRunning) return;
    const [problem] = plan.summary?.problems ?? [];
    if (problem !== undefined && !partial && !record.partial) {
      const text = `the backup is incomplete (${problem.topic}-${problem.partition}: ${problem.reason}), so only a partial restore is possible`;
      throw new DomainError('BACKUP_CORRUPT', text);
    }
    const taken = isRunning
      ? undefined
      : plan.summary?.topics.find(({ name }) => image.topicByName(name) !== undefined);
    if (taken !== undefined)
      throw new DomainError(
        'TOPIC_ALREADY_EXISTS',
        `topic ${taken.name} has been created since the restore was planned`,
      );
    await this.#save(
      restore,
      { partial: partial || record.partial, ...(!isRunning && { createdVersion: 0n }) },
      signal,
    );
    [restore.isResumed, restore.problems] = [true, record.partial ? restore.problems : new Problems()];
    if (isRunning) return;
    await this.#restoreMetadata(restore, plan.topics.slice(0, 1), true, signal);
    if (plan.topics.length === 0) {
      await this.#finish(restore, signal);
      await this.#save(restore, { copied: true }, signal);
    }
    this.attend();
  }

  async describe(restoreId: string, signal: AbortSignal): Promise<MessageInitShape<typeof GetRestoreResponseSchema>> {
    const { watch } = this.#options;
    const isClosed = this.#topicsOf(restoreId).length > 0;
    const borrowed = borrowedOffsets(watch.image).get(restoreId) ?? 0;
    const metadataVersion = BigInt(watch.version);
    const restore = await this.#find(restoreId, signal);
    const { record, progress, problems, retrying } = restore;
    const { summary } = restore.plan;
    const isFinished = this.#isFinished(restore);
    const isRunning = isClosed || borrowed > 0 || this.#borrowing.has(restoreId);
    const totalOffsets = summary?.topics.reduce((sum, { offsetCount }) => sum + offsetCount, 0n) ?? 0n;
    const topicsOpen = !isClosed && (isRunning || isFinished);
    const restoredOffsets =
      topicsOpen || record.copied
        ? totalOffsets - BigInt(borrowed)
        : BigInt([...progress.values()].reduce((sum, each) => sum + each, 0));
    let state: RestoreState = isFinished ? RestoreState.DONE : RestoreState.INACTIVE;
    if (isRunning) state = isBlocked(record, problems) ? RestoreState.BLOCKED : RestoreState.RUNNING;
    return {
      ...(summary && { summary }),
      state,
      restoredOffsets,
      totalOffsets,
      problems: problems.toMessages(),
      retrying,
      metadataVersion,
      topicsOpen,
    };
  }

  #find(restoreId: string, signal: AbortSignal): Promise<Restore> {
    return this.#running.get(restoreId)?.restore ?? this.#load(restoreId, signal);
  }

  async #load(restoreId: string, signal: AbortSignal): Promise<Restore> {
    const { plan, record } = await this.#options.plans.read(restoreId, signal);
    const problems = new Problems();
    for (const problem of record.skipped) problems.add(toPlain(problem));
    return {
      restoreId,
      plan,
      record,
      progress: new Map(),
      done: new Set(),
      problems,
      retrying: '',
      isResumed: false,
      leaderlessPolls: 0,
    };
  }

  async #run(loading: Promise<Restore>): Promise<void> {
    const { isCoordinator, timers, logger, signal } = this.#options;
    let restore: Restore | undefined;
    do {
      try {
        restore = await loading;
        await (this.#topicsOf(restore.restoreId).length > 0 ? this.#step(restore) : this.#awaitCopies(restore));
        await pause(timers, pollMs, signal);
      } catch (error) {
        if (!isDomainError(error)) throw error;
        // A new internal topic is always unavailable for a moment.
        const level = error.code === 'NOT_AVAILABLE' ? 'info' : 'warn';
        if (error.message !== restore?.retrying && !signal.aborted)
          logger[level]({ reason: error.message }, 'a restore step failed and will be retried');
        if (restore !== undefined) restore.retrying = error.message;
        await pause(timers, retryMs, signal);
      }
    } while (restore !== undefined && this.#isRunning(restore) && isCoordinator() && !signal.aborted);
  }

  async #step(restore: Restore): Promise<void> {
    const { watch, logger, signal } = this.#options;
    const { restoreId, plan } = restore;
    if (restore.record.createdVersion === 0n) {
      for (const topics of chunksOf(plan.topics, 50)) await this.#restoreMetadata(restore, topics, false, signal);
      await this.#save(restore, { createdVersion: BigInt(watch.version) }, signal);
    }
    // Older metadata could lack some of the topics, which would then be opened unfinished.
    if (watch.version < restore.record.createdVersion) return;
    // The record's `copied` is not enough, because it may be that of an earlier attempt, with other topics.
    if (!this.#isCopied(restore) && !(await this.#poll(restore))) return;
    // This is repeated, because a crash may have kept the record from the other brokers.
    const skipped = restore.record.partial ? restore.problems.toMessages() : [];
    await this.#save(restore, { copied: true, skipped }, signal);
    await restoreOffsets(plan.offsets, this.#options);
    for (const topic of plan.topics) await restoreQueue(topic, () => this.#options.archiveOf(plan), this.#options);
    await this.#finish(restore, signal);
    if (borrowedOffsets(watch.image).has(restoreId)) {
      this.#borrowing.add(restoreId);
      logger.info({ restoreId }, 'the restored topics are open, and their old records are being copied');
    } else this.#logEnd(restore);
  }

  /** Opens the topics. */
  async #finish({ restoreId, plan }: Restore, signal: AbortSignal): Promise<void> {
    const { watch, calls, identity } = this.#options;
    const origin = await identity.recordOrigin(plan);
    const { metadataVersion } = await calls.unary(
      ControllerBrokerService.method.finishRestore,
      { version: apiVersion, restoreId, ...(origin && { origin }) },
      { signal, timeoutMs: callTimeoutMs, idempotent: true },
    );
    await watch.waitForVersion(Number(metadataVersion), signal);
  }

  /** The leaders copy the borrowed objects without being asked. The polls collect their problems. */
  async #awaitCopies(restore: Restore): Promise<void> {
    const { watch, signal } = this.#options;
    const { restoreId, plan } = restore;
    if (borrowedOffsets(watch.image).has(restoreId)) {
      this.#borrowing.add(restoreId);
      // The brokers that had the record may have been replaced since.
      if (!restore.record.copied) await this.#save(restore, { copied: true }, signal);
      await this.#poll(restore);
    } else if (this.#borrowing.has(restoreId)) {
      const isCancelled = !plan.summary?.topics.some(({ name }) => watch.image.topicByName(name));
      if (!restore.record.partial) restore.problems = new Problems();
      this.blocked.delete(restoreId);
      if (isCancelled) await this.#save(restore, { copied: false }, signal);
      else await this.#backUpCopies();
      this.#borrowing.delete(restoreId);
      restore.retrying = '';
      if (!isCancelled) this.#logEnd(restore);
    }
  }

  /** Until this has succeeded, the cluster's own backup refers to the borrowed objects. */
  async #backUpCopies(): Promise<void> {
    const obstacle = await this.#options.backUp?.();
    if (obstacle === undefined) return;
    throw new DomainError(
      'BACKUP_STORE_FAILED',
      `the copied records are not in this cluster's backup yet: ${obstacle}`,
    );
  }

  #logEnd({ restoreId, plan, problems }: Restore): void {
    this.#options.logger.info(
      { restoreId, topics: plan.topics.length, skipped: problems.size },
      'the restore has finished',
    );
  }

  /** The record is outdated if the brokers that have its last revision are out of service. */
  #isFinished({ restoreId, record }: Restore): boolean {
    return record.copied || this.#options.watch.image.topics().some(({ restoredBy }) => restoredBy === restoreId);
  }

  #isRunning({ restoreId }: Restore): boolean {
    return this.unfinished.includes(restoreId);
  }

  /** The cluster's settings and security entries come first, so that no topic exists without its defaults and ACLs. */
  async #restoreMetadata(
    { restoreId, plan }: Restore,
    planned: RestorePlan['topics'],
    isFirst: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const { calls, watch } = this.#options;
    const newTopics = planned.map(({ topic }) => {
      const { name = '', partitionCount = 0, config = {}, schemas = [], lastSchemaVersion = 0 } = topic?.state ?? {};
      return {
        name,
        partitionCount,
        config,
        schemas,
        lastSchemaVersion,
        replicationFactor: topic?.replicationFactor ?? 1,
      };
    });
    const entries = isFirst ? chunksOf(plan.security, 1_000).map((security) => ({ security })) : [];
    for (const part of [...entries, { newTopics, ...(isFirst && { clusterConfig: plan.clusterConfig }) }]) {
      const options = { signal, timeoutMs: callTimeoutMs, idempotent: true };
      const { metadataVersion } = await calls.unary(
        ControllerBrokerService.method.restoreMetadata,
        { version: apiVersion, restoreId, ...part },
        options,
      );
      await watch.waitForVersion(Number(metadataVersion), signal);
    }
  }

  /** Returns whether all partitions are done. */
  async #poll(restore: Restore): Promise<boolean> {
    const {
      watch: { image },
      brokers,
      signal,
    } = this.#options;
    const { restoreId, record, isResumed: retry, progress, done } = restore;
    const request = { version: apiVersion, restoreId, partial: record.partial, retry };
    const failures: string[] = [];
    const reported = new Set(done);
    const problems = record.partial ? restore.problems : new Problems();
    const skippedBefore = problems.size;
    const poll = async ({ brokerId }: { readonly brokerId: Parameters<BrokerCalls['call']>[0] }): Promise<void> => {
      try {
        const response = await brokers.call(
          brokerId,
          BackupPeerService.method.restorePartitions,
          request,
          callTimeoutMs,
        );
        for (const partition of response.partitions.map(toPlain)) {
          progress.set(keyOf(partition), partition.restoredOffsets);
          reported.add(keyOf(partition));
          if (partition.done) done.add(keyOf(partition));
        }
        for (const problem of response.problems) problems.add(toPlain(problem));
        if (response.retrying !== '') failures.push(response.retrying);
      } catch (error) {
        if (!isDomainError(error)) throw error;
        failures.push(`broker ${brokerId}: ${error.message}`);
      }
    };
    await Promise.all(
      image
        .brokers()
        .filter(({ state }) => state !== 'fenced')
        .map(poll),
    );
    // A call to `start` in the meantime has made these problems obsolete.
    if (restore.record !== record) return false;
    [restore.problems, restore.retrying, restore.isResumed] = [
      problems,
      failures[0] ?? this.#leaderless(restore, reported),
      false,
    ];
    if (isBlocked(record, problems)) this.blocked.add(restoreId);
    else this.blocked.delete(restoreId);
    if (record.partial && problems.size > skippedBefore)
      await this.#save(restore, { skipped: problems.toMessages() }, signal);
    return this.#isCopied(restore);
  }

  #isCopied({ restoreId, done }: Restore): boolean {
    const { image } = this.#options.watch;
    const topics = this.#topicsOf(restoreId);
    return (
      topics.length > 0 &&
      topics.every(({ topicId }) => image.partitions(topicId).every((each) => done.has(keyOf(each))))
    );
  }

  /** Names a partition that no leader has reported for a while, or returns an empty string. */
  #leaderless(restore: Restore, reported: ReadonlySet<string>): string {
    const { image } = this.#options.watch;
    const isBorrowing = this.#borrowing.has(restore.restoreId);
    const isWaiting = (each: PartitionImage): boolean =>
      isBorrowing
        ? each.leaderId === 0 && borrowedSpans(each.remote)[0]?.source.restoreId === restore.restoreId
        : !reported.has(keyOf(each));
    const topics = isBorrowing ? image.topics() : this.#topicsOf(restore.restoreId);
    const [name] = topics.flatMap(({ name, topicId }) =>
      image.partitions(topicId).flatMap((each) => (isWaiting(each) ? `${name}-${each.partition}` : [])),
    );
    restore.leaderlessPolls = name === undefined ? 0 : restore.leaderlessPolls + 1;
    return restore.leaderlessPolls * pollMs < failoverMs
      ? ''
      : `${name} has no working leader: see "fleetmq cluster health"`;
  }

  async #save(restore: Restore, change: Partial<RestoreRecord>, signal: AbortSignal): Promise<void> {
    const revision = restore.record.revision + 1;
    await this.#options.plans.saveRecord(restore.restoreId, { ...restore.record, ...change, revision }, signal);
    restore.record = { ...restore.record, ...change, revision };
  }

  #topicsOf(restoreId: string): TopicImage[] {
    return this.#options.watch.image.topics().filter((topic) => topic.restoreId === restoreId);
  }
}

function isBlocked({ partial }: RestoreRecord, problems: Problems): boolean {
  return problems.size > 0 && !partial;
}
