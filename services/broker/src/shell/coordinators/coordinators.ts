/**
 * Manages this broker's coordinators of one kind, for consumer groups, transactions or queues, and creates their
 * topic on first use. Each ID maps to one partition of that topic, whose leader is its coordinator. The first call
 * after a leader change loads the partition, and later calls wait for it.
 */
import type { CallMoment } from '@fleetmq/coordinator';
import { assertCoordinatedId } from '@fleetmq/coordinator';
import { AdminService } from '@fleetmq/gen/controller/admin';
import {
  apiVersion,
  effectiveTopicConfig,
  type ListenerName,
  type MetadataImage,
  partitionOfId,
} from '@fleetmq/metadata';
import type { ControllerCalls, MetadataWatch } from '@fleetmq/metadata/link';
import {
  type Checksum,
  type Clock,
  DomainError,
  isDomainError,
  type Logger,
  type Random,
  randomId,
  runningMs,
  type Timers,
} from '@fleetmq/shared';
import { BoundedWall } from '../../domain/bounded-wall.ts';
import { Alarm } from '../alarm.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Producer } from '../produce/producer.ts';
import { type Coordinator, CoordinatorHost, type CoordinatorKind } from './coordinator-host.ts';
import type { TopicMatcher } from './topic-matcher.ts';

export interface CoordinatorsOptions {
  readonly partitions: Partitions;
  readonly producer: Producer;
  readonly watch: MetadataWatch;
  readonly calls: ControllerCalls;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly matcher: TopicMatcher;
  /** The topic's partition count, if this broker creates it. */
  readonly partitionCount: number;
  /** Capped at the number of brokers. */
  readonly replicationFactor: number;
  /** Throws NOT_AVAILABLE or SHUTTING_DOWN while this broker may not serve requests. */
  readonly assertServing: () => void;
}

interface Hosting<Host> {
  readonly replica: Replica;
  readonly leaderEpoch: number;
  readonly loading: Promise<Host>;
  /** Undefined until it is loaded. */
  host: Host | undefined;
}

const createTimeoutMs = 10_000;
/** How often timeouts are checked. */
const tickMs = 1_000;
/**
 * Coordinators write each change at once, so batches may be as large as possible. Segments are small because only
 * sealed ones are compacted, and a new coordinator replays everything that is not compacted yet, at about 30 ms per
 * MiB.
 */
const topicConfig = {
  'cleanup.policy': 'compact',
  // Overrides the cluster's default, because exactly-once semantics depend on it.
  'flush.policy': 'fsync',
  'max.message.bytes': String(3 * 1_048_576),
  'segment.bytes': String(16 * 1_048_576),
};

export class Coordinators<Machine extends Coordinator<Record>, Record> implements Disposable {
  readonly #kind: CoordinatorKind<Machine, Record>;
  readonly #options: CoordinatorsOptions;
  /** Keyed by partition. */
  readonly #hostings = new Map<number, Hosting<CoordinatorHost<Machine, Record>>>();
  readonly #alarm: Alarm;
  readonly #wall: BoundedWall;
  #creating: Promise<void> | undefined;
  #logged: { readonly reason: string; readonly atMs: number } | undefined;

  constructor(kind: CoordinatorKind<Machine, Record>, options: CoordinatorsOptions) {
    this.#kind = kind;
    this.#options = options;
    this.#wall = new BoundedWall(options.clock);
    this.#alarm = new Alarm({ ...options, onRing: (nowMs) => this.#tick(nowMs) });
  }

  [Symbol.dispose](): void {
    this.#alarm[Symbol.dispose]();
  }

  /** Call this when the broker may have become the leader of one of the topic's partitions. */
  wake(): void {
    this.#alarm.within(tickMs);
  }

  /** Yields the coordinators that are loaded and may make decisions. */
  *hosts(): Generator<CoordinatorHost<Machine, Record>, void> {
    for (const { host } of this.#hostings.values()) if (host?.isCurrent === true) yield host;
  }

  /** Returns `CoordinatorHost.idleOffsets` of the replica's coordinator, or 0 if it has none of this kind. */
  idleOffsetsOf(replica: Replica): number {
    const hosting = this.#hostings.get(replica.partition);
    return hosting?.replica === replica ? (hosting.host?.idleOffsets ?? 0) : 0;
  }

  /**
   * Returns all of this broker's coordinators. It waits for them to load, so that one that has just moved here is
   * included. Rejects like `hostAt`.
   */
  async all(onCorrupt?: (partition: number, reason: string) => void): Promise<CoordinatorHost<Machine, Record>[]> {
    const count = this.#options.watch.image.topicByName(this.#kind.topic)?.partitionCount ?? 0;
    const hosts = Array.from({ length: count }, async (_, partition) => {
      try {
        return [await this.hostAt(partition, 'internal')];
      } catch (error) {
        if (isDomainError(error) && error.code === 'NOT_LEADER') return [];
        if (onCorrupt === undefined || !isDomainError(error) || error.code !== 'CORRUPT_LOG') throw error;
        onCorrupt(partition, error.message);
        return [];
      }
    });
    return (await Promise.all(hosts)).flat();
  }

  /**
   * Returns the coordinator for this ID. Rejects with INVALID_REQUEST for an invalid ID, with NOT_LEADER and a leader
   * hint for this kind of listener, or with NOT_AVAILABLE, which the caller should retry.
   */
  async hostOf(id: string, listener: ListenerName): Promise<CoordinatorHost<Machine, Record>> {
    const { assertServing, watch } = this.#options;
    assertCoordinatedId(id, this.#kind.idField);
    assertServing();
    if (watch.image.topicByName(this.#kind.topic) === undefined) await this.createTopic();
    return this.hostAt(partitionOfId(id, this.#topicOf(watch.image).partitionCount), listener);
  }

  /** Returns the coordinator for this partition of the topic. Rejects like `hostOf`. */
  async hostAt(partition: number, listener: ListenerName): Promise<CoordinatorHost<Machine, Record>> {
    const { topic } = this.#kind;
    this.#options.assertServing();
    const replica = this.#options.partitions.leading(topic, partition, listener);
    const hosting = this.#hostingOf(replica);
    try {
      return await hosting.loading;
    } catch (error) {
      if (this.#hostings.get(partition) === hosting) this.#hostings.delete(partition);
      throw error;
    }
  }

  /** Expires whatever has timed out. The alarm stops while there is nothing to do. */
  #tick(nowMs: number): number {
    this.#kind.onTick?.();
    const isLeading = this.#kind.attend !== undefined && this.#loadAll();
    for (const [partition, { host }] of this.#hostings) {
      if (host === undefined) continue;
      if (host.isCurrent) {
        host.expire().catch((error: unknown) => this.#onFailure(partition, error));
        this.#kind.attend?.(host);
      } else this.#hostings.delete(partition);
    }
    return isLeading || this.#hostings.size > 0 ? nowMs + tickMs : Number.POSITIVE_INFINITY;
  }

  /** Loads the coordinators of all partitions that this broker leads, and returns whether it leads any. */
  #loadAll(): boolean {
    const { watch, partitions } = this.#options;
    const { topic } = this.#kind;
    let isLeading = false;
    for (let partition = 0; partition < (watch.image.topicByName(topic)?.partitionCount ?? 0); partition++) {
      const leader = partitions.byName(topic, partition)?.state.leader;
      isLeading ||= leader !== undefined;
      if (leader?.servable !== true) continue;
      this.hostAt(partition, 'internal').catch((error: unknown) => this.#onFailure(partition, error));
    }
    return isLeading;
  }

  #hostingOf(replica: Replica): Hosting<CoordinatorHost<Machine, Record>> {
    const leaderEpoch = replica.state.leader?.leaderEpoch ?? 0;
    const known = this.#hostings.get(replica.partition);
    const isSame = known?.replica === replica && known.leaderEpoch === leaderEpoch;
    if (isSame && known.host?.isCurrent !== false) return known;
    const { checksum, producer, clock, logger } = this.#options;
    const moment = (): CallMoment => this.#moment();
    const loading = CoordinatorHost.load({ kind: this.#kind, replica, leaderEpoch, checksum, producer, clock, moment });
    const hosting: Hosting<CoordinatorHost<Machine, Record>> = { replica, leaderEpoch, loading, host: undefined };
    this.#hostings.set(replica.partition, hosting);
    this.wake();
    loading.then(
      (host) => {
        hosting.host = host;
        logger.info({ partition: replica.name, leaderEpoch }, 'coordinator state loaded');
      },
      () => undefined,
    );
    return hosting;
  }

  #moment(): CallMoment {
    const { watch, matcher, clock } = this.#options;
    const { latestMs, earliestMs } = this.#wall.now();
    return {
      nowMs: runningMs(clock),
      wallMs: latestMs,
      earliestMs,
      topics: (name) => watch.image.topicByName(name),
      matching: (topicPattern) => matcher.matching(topicPattern),
      rackOf: ({ topic, partition }) => preferredRack(watch.image, topic, partition),
      recordLifetimeMs: (name) => recordLifetimeMs(watch.image, name),
    };
  }

  #topicOf(image: MetadataImage): { readonly partitionCount: number } {
    const topic = image.topicByName(this.#kind.topic);
    if (topic !== undefined) return topic;
    throw creationLate(this.#kind.topic);
  }

  async createTopic(): Promise<void> {
    this.#creating ??= this.#askForTopic().finally(() => {
      this.#creating = undefined;
    });
    await this.#creating;
  }

  /** Several brokers may request the topic at once, and only one of the requests creates it. */
  async #askForTopic(): Promise<void> {
    const { calls, watch, timers, partitionCount, random } = this.#options;
    const { topic: name } = this.#kind;
    const wanted = this.#options.replicationFactor;
    const replicationFactor = Math.min(wanted, watch.image.brokers().length);
    const late = new AbortController();
    const timer = timers.after(createTimeoutMs, () => late.abort(creationLate(name)));
    const { signal } = late;
    try {
      const request = {
        version: apiVersion,
        name,
        partitionCount,
        replicationFactor,
        config: topicConfig,
        requestId: randomId(random, 8),
      };
      const options = { signal, timeoutMs: createTimeoutMs, idempotent: true };
      const { metadataVersion } = await calls.unary(AdminService.method.createTopic, request, options);
      await watch.waitForVersion(Number(metadataVersion), signal);
    } catch (error) {
      if (!isDomainError(error) || error.code !== 'TOPIC_ALREADY_EXISTS') throw error;
    } finally {
      timer.cancel();
    }
  }

  /** Only logs the error. The next round retries, and a discarded coordinator can no longer make decisions. */
  #onFailure(partition: number, error: unknown): void {
    if (!isDomainError(error)) throw error;
    if (error.code === 'SHUTTING_DOWN') return;
    // While the broker refuses writes, every partition fails in every round for the same reason.
    const nowMs = this.#options.clock.monotonicMs();
    if (error.message === this.#logged?.reason && nowMs - this.#logged.atMs < 60_000) return;
    this.#logged = { reason: error.message, atMs: nowMs };
    const fields = { topic: this.#kind.topic, partition, reason: error.message };
    this.#options.logger.warn(fields, 'coordinator maintenance failed');
  }
}

function creationLate(topic: string): DomainError {
  return new DomainError('NOT_AVAILABLE', `${topic} is being created`, { retryAfterMs: 100 });
}

/** A segment takes records for `segment.ms`, and is deleted `retention.ms` after the last one. */
function recordLifetimeMs(image: MetadataImage, name: string): number {
  const topic = image.topicByName(name);
  if (topic === undefined) return 0;
  const { deletes, retentionMs, segmentMs } = effectiveTopicConfig(topic, image.cluster, 1);
  return deletes && retentionMs !== undefined ? retentionMs + segmentMs : Number.POSITIVE_INFINITY;
}

/** Returns the rack of the partition's preferred leader. */
function preferredRack(image: MetadataImage, name: string, partition: number): string {
  const topic = image.topicByName(name);
  const preferred = topic && image.partition(topic.topicId, partition)?.replicas[0];
  return (preferred !== undefined && image.broker(preferred)?.rackId) || '';
}
