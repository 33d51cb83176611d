/**
 * Keeps a runner for every queue that this broker coordinates, whether or not it has workers, so that its metrics are
 * current and its finished jobs are deleted. A queue's name maps to a partition of the internal topic, and its state is
 * kept by topic ID, so a queue that is deleted and created again starts empty.
 */

import {
  decodeQueueRecord,
  defaultQueueLimits,
  encodeQueueRecord,
  QueueCoordinator,
  type QueueRecord,
  queueLeaderLeaseMs,
  replayedBytesMax,
} from '@fleetmq/coordinator';
import {
  assertRestored,
  effectiveTopicConfig,
  isQueue,
  type ListenerName,
  partitionOfId,
  type TopicImage,
} from '@fleetmq/metadata';
import type { LatestMetadata } from '@fleetmq/metadata/link';
import type { MemoryBudget } from '@fleetmq/shared';
import { DomainError, isDomainError, queuesTopic, Semaphore, type TopicId } from '@fleetmq/shared';
import { timeOfRestore } from '../../domain/backup/names.ts';
import { BoundedWall } from '../../domain/bounded-wall.ts';
import { queueRemovalLagMs, queueStepDelayMs } from '../../domain/removal-lag.ts';
import { locateTopic } from '../../domain/topics.ts';
import { Coordinators, type CoordinatorsOptions } from '../coordinators/coordinators.ts';
import { ignoreDomainError } from '../store/best-effort.ts';
import { finishReads } from './pager.ts';
import type { QueuePeers } from './queue-peers.ts';
import { type QueueHost, QueueRunner, type QueueRunnerOptions } from './queue-runner.ts';
import { QueuesMemory } from './queues-memory.ts';

export interface QueuesOptions extends CoordinatorsOptions {
  /** The limit for each queue. */
  readonly memoryBytes: number;
  readonly memoryBudget: MemoryBudget;
  readonly isSecured: boolean;
  readonly backupRetentionMs: number;
  readonly peers: QueuePeers;
  readonly latest: Pick<LatestMetadata, 'reach'>;
  /** True while the controllers' metadata may have lost topics. */
  readonly isDeletionPaused: () => boolean;
}

/** Loading a page reads its whole batch of the state log. */
const batchBytes = 32_768;
const loadsMax = 16;
/** With all partitions at once, a turn of the event loop would decode so much that heartbeats are late and garbage piles up. */
const replaysMax = 2;
/** How often a coordinator whose workers only wait confirms that it has not been replaced. */
const confirmMs = 10_000;
/** A restored cluster has a new state log, so it numbers its runs from the time of the restore. No log grows by this many records per millisecond. */
const runsPerMs = 1_000;

export class Queues implements Disposable {
  readonly coordinators: Coordinators<QueueCoordinator, QueueRecord>;
  readonly peers: QueuePeers;
  readonly #options: QueuesOptions;
  readonly #runnerOptions: QueueRunnerOptions;
  readonly #memory: QueuesMemory;
  /** By host and topic ID: the reads that precede the opening of a queue. */
  readonly #openings = new WeakMap<QueueHost, Map<string, Promise<void>>>();
  /** They do not compete with the loads of the queues that are already running. */
  readonly #openingTurns = new Semaphore(loadsMax);
  /** Keyed by topic ID. */
  readonly #runners = new Map<string, QueueRunner>();
  /** The metadata version at which each host's queues were last looked up. */
  readonly #attended = new WeakMap<QueueHost, number>();
  readonly #confirmedAtMs = new WeakMap<QueueHost, number>();
  /** The cluster's settings and feature levels, as the runners last saw them. */
  #cluster: unknown;
  #isDisposed = false;
  #idleBackedUpAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: QueuesOptions) {
    this.#options = options;
    this.peers = options.peers;
    this.#memory = new QueuesMemory(options.memoryBudget, options.memoryBytes);
    this.#runnerOptions = {
      ...options,
      limits: { ...defaultQueueLimits, memoryBytes: options.memoryBytes },
      firstRun: () => runsPerMs * (timeOfRestore(options.watch.image.cluster.origin?.restoreId ?? '') ?? 0),
      removalLagMs: (topic) => this.#removalLagMs(topic),
      wall: new BoundedWall(options.clock),
      cache: this.#memory.records,
      cacheBytesMax: () => this.#memory.recordsBytesMax(),
      loads: new Semaphore(loadsMax),
      spills: new Semaphore(1),
      pool: this.#memory.pool,
    };
    this.coordinators = new Coordinators(
      {
        topic: queuesTopic,
        idField: 'queue',
        create: () => this.#createCoordinator(),
        batchBytes,
        replayTurns: new Semaphore(replaysMax),
        encode: encodeQueueRecord,
        decode: decodeQueueRecord,
        leaseMs: queueLeaderLeaseMs,
        attend: (host) => this.#attend(host),
        onTick: () => this.#tick(),
      },
      options,
    );
    options.watch.onChange(() => this.#review());
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.coordinators[Symbol.dispose]();
    for (const runner of this.#runners.values()) runner[Symbol.dispose]();
    this.#runners.clear();
    this.#memory[Symbol.dispose]();
  }

  runners(): QueueRunner[] {
    return [...this.#runners.values()].filter(({ host }) => host.isCurrent);
  }

  /** Rejects with TOPIC_NOT_FOUND, with INVALID_CONFIG for a topic that is not a queue, or like `Coordinators.hostOf`. */
  async runnerOf(name: string, listener: ListenerName): Promise<QueueRunner> {
    const { watch, latest, assertServing } = this.#options;
    assertServing();
    if (watch.image.topicByName(name) === undefined) await latest.reach();
    this.#queueNamed(name);
    const host = await this.coordinators.hostOf(name, listener);
    const topic = this.#queueNamed(name);
    const known = this.#runners.get(topic.topicId);
    return known?.host === host ? known : await this.#open(host, topic);
  }

  /** Returns undefined unless this broker is already running the queue. */
  running(name: string): QueueRunner | undefined {
    const topic = this.#options.watch.image.topicByName(name);
    const runner = topic && this.#runners.get(topic.topicId);
    return runner?.host.isCurrent && topic?.restoreId === undefined ? runner : undefined;
  }

  /** Stores a part of a restored queue's state. A late retry changes nothing once the restore has finished. */
  async restore(topicId: string, firstSlot: number, values: readonly Uint8Array[]): Promise<void> {
    const find = (): TopicImage | undefined => this.#options.watch.image.topicById(topicId as TopicId);
    const name = find()?.name;
    if (name === undefined) return;
    const host = await this.coordinators.hostOf(name, 'internal');
    if (find()?.restoreId === undefined) return;
    // The request's memory may be reused, and the coordinator keeps the values.
    const copies = values.map((value) => new Uint8Array(value));
    await host.call((coordinator) => coordinator.restore(topicId, firstSlot, copies));
  }

  #queueNamed(name: string): TopicImage {
    const topic = locateTopic(this.#options.watch.image, name);
    assertRestored(name, topic);
    if (isQueue(topic)) return topic;
    throw new DomainError(
      'INVALID_CONFIG',
      `${name} is a topic and not a queue; create queues with "fleetmq queue create"`,
    );
  }

  /** A queue's lag does not depend on its replication factor. */
  #removalLagMs(topic: TopicImage): number {
    const { watch, backupRetentionMs: retentionMs } = this.#options;
    return queueRemovalLagMs(effectiveTopicConfig(topic, watch.image.cluster, 1), retentionMs);
  }

  #createCoordinator(): QueueCoordinator {
    const { limits, wall } = this.#runnerOptions;
    const sharedBytes = replayedBytesMax({ ...limits, loadedBytes: this.#memory.cachedBytesMax() });
    const keptBytes = (queueCount: number): number => Math.min(replayedBytesMax(limits), sharedBytes / queueCount);
    return new QueueCoordinator(keptBytes, { evictsResults: true, wallMs: () => wall.latestMs() });
  }

  async #open(host: QueueHost, { topicId, name }: TopicImage): Promise<QueueRunner> {
    const openings = this.#openings.getOrInsertComputed(host, () => new Map());
    await openings.getOrInsertComputed(topicId, () =>
      this.#readIncomplete(host, topicId).finally(() => openings.delete(topicId)),
    );
    const topic = this.#queueNamed(name);
    if (topic.topicId !== topicId || this.#isDisposed) throw changing(name);
    return this.#runnerAt(host, topic);
  }

  #readIncomplete(host: QueueHost, topicId: string): Promise<void> {
    return finishReads(host.coordinator.reads(topicId), (logOffset) => host.valueAt(logOffset), this.#openingTurns);
  }

  #runnerAt(host: QueueHost, topic: TopicImage): QueueRunner {
    const known = this.#runners.get(topic.topicId);
    if (known?.host === host) return known;
    if (!host.isCurrent) throw changing(topic.name);
    known?.[Symbol.dispose]();
    const runner = new QueueRunner(host, topic, this.#runnerOptions);
    this.#runners.set(topic.topicId, runner);
    return runner;
  }

  /** Stops the runners whose host or topic is gone, and gives the others their current settings. */
  #review(): void {
    const { cluster } = this.#options.watch.image;
    for (const [topicId, runner] of this.#runners) {
      const topic = this.#options.watch.image.topicById(topicId as TopicId);
      if (topic === undefined || !runner.host.isCurrent) {
        this.#runners.delete(topicId);
        runner[Symbol.dispose]();
      } else if (topic !== runner.topic || cluster !== this.#cluster) runner.update(topic);
    }
    this.#cluster = cluster;
  }

  #tick(): void {
    const nowMs = this.#options.clock.monotonicMs();
    const wallMs = this.#runnerOptions.wall.latestMs();
    const awaited = new Set<QueueHost>();
    this.#review();
    for (const runner of this.#runners.values()) {
      if (runner.maintenance.isTickDue(nowMs, wallMs)) runner.tick();
      if (runner.hasWaitingPolls) awaited.add(runner.host);
    }
    for (const host of awaited) this.#confirmLeadership(host, nowMs);
    this.#backUpIdleRecords(nowMs);
  }

  /** A segment is compacted only once it is backed up, so idle records at its end would keep finished jobs' data on the disks forever. */
  #backUpIdleRecords(nowMs: number): void {
    const topic = this.#options.watch.image.topicByName(queuesTopic);
    const lagMs = topic && this.#removalLagMs(topic);
    if (lagMs === undefined || nowMs < this.#idleBackedUpAtMs + queueStepDelayMs(lagMs)) return;
    this.#idleBackedUpAtMs = nowMs;
    for (const host of this.coordinators.hosts()) host.backUpIdleRecords();
  }

  /** A coordinator that was replaced unnoticed would keep its workers waiting. This write then fails, which ends the host. */
  #confirmLeadership(host: QueueHost, nowMs: number): void {
    if (nowMs < (this.#confirmedAtMs.get(host) ?? Number.NEGATIVE_INFINITY) + confirmMs) return;
    this.#confirmedAtMs.set(host, nowMs);
    const replicas = this.#options.partitions.byName(queuesTopic, host.partition)?.state.assignment?.replicas;
    if (replicas?.length !== 1) host.call(() => ({ answer: undefined, records: [] })).catch(ignoreDomainError);
  }

  #attend(host: QueueHost): void {
    const { watch } = this.#options;
    const onFailure = (queue: string) => (error: unknown) => {
      if (!isDomainError(error)) throw error;
      this.#options.logger.warn({ queue, reason: error.message }, 'queue maintenance failed');
    };
    if (this.#attended.get(host) === watch.version) return;
    this.#attended.set(host, watch.version);
    const partitionCount = watch.image.topicByName(queuesTopic)?.partitionCount ?? 1;
    for (const topic of watch.image.topics()) {
      if (!isQueue(topic) || topic.restoreId !== undefined) continue;
      if (this.#runners.get(topic.topicId)?.host === host) continue;
      if (partitionOfId(topic.name, partitionCount) !== host.partition) continue;
      this.#open(host, topic).catch((error: unknown) => {
        if (host.isCurrent || !isDomainError(error)) onFailure(topic.name)(error);
        if (isDomainError(error) && error.retriable) this.#attended.delete(host);
      });
    }
    this.#forgetDeleted(host).catch(onFailure(''));
  }

  /** An earlier coordinator may have had newer metadata, so only the controllers can confirm that a topic is gone. */
  async #forgetDeleted(host: QueueHost): Promise<void> {
    const { watch, latest, isDeletionPaused } = this.#options;
    const isUnknown = (topicId: string): boolean => watch.image.topicById(topicId as TopicId) === undefined;
    const unknown = host.coordinator.topicIds().filter(isUnknown);
    if (unknown.length === 0 || isDeletionPaused()) return;
    // The next tick looks again, whether or not this succeeds.
    const isLatest = await latest.reach().finally(() => this.#attended.delete(host));
    if (isLatest) await host.callAll((coordinator) => unknown.filter(isUnknown).map((id) => coordinator.forget(id)));
  }
}

function changing(name: string): DomainError {
  return new DomainError('NOT_AVAILABLE', `the coordinator of ${name} is changing`);
}
