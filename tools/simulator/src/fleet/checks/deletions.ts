/**
 * Checks that the front of each log lacks only what DeleteRecords requested and what retention may delete by size or
 * age (P23). Records whose deletion was acknowledged must not reappear.
 */
import type { Replica } from '@fleetmq/broker/sim';
import type { RemoteLog } from '@fleetmq/metadata';
import type { BrokerSeat } from '../broker-seat.ts';
import { type FleetWorld, type PartitionId, partitionName, topicName } from '../world.ts';
import { type CommittedLog, segmentsOf } from './committed.ts';
import { storedSegment } from './stored-segment.ts';

/**
 * A record's age counts from its creation, which is assumed to be at most this long before its append, unless its
 * timestamp is earlier. A request may wait at a paused broker long after its caller has timed out.
 */
const deliveryMaxMs = 20_000;

interface Deleted {
  /** The highest valid log start offset. */
  allowed: number;
  /** The highest offset that DeleteRecords was called with. */
  requested: number;
  /** The acknowledged log start offset. A new consumer must find no record before it. */
  answered: number;
  committedEnd: number;
  remoteEnd: number;
  /**
   * Increasing log end offsets, and when each was first reached. If too few replicas are in sync, the commit may come
   * much later.
   */
  readonly appended: { readonly end: number; readonly atMs: number }[];
}

export class Deletions {
  readonly #world: FleetWorld;
  readonly #seats: () => readonly BrokerSeat[];
  /** Keyed by partition name. */
  readonly #partitions = new Map<string, Deleted>();

  constructor(world: FleetWorld, seats: () => readonly BrokerSeat[]) {
    this.#world = world;
    this.#seats = seats;
  }

  /** Records a DeleteRecords request. From now on, records before the offset may be missing. */
  asked(place: PartitionId, beforeOffset: number): void {
    const deleted = this.#of(place);
    deleted.allowed = Math.max(deleted.allowed, beforeOffset);
    deleted.requested = Math.max(deleted.requested, beforeOffset);
  }

  /**
   * Records a DeleteRecords response. It is ignored while a deposed leader still considers itself the leader, because
   * that broker keeps serving the records that its successor has deleted.
   */
  answered(place: PartitionId, startOffset: number): void {
    if (this.#leaderCount(place) > 1) return;
    const deleted = this.#of(place);
    deleted.answered = Math.max(deleted.answered, startOffset);
  }

  committed(place: PartitionId, end: number): void {
    this.#of(place).committedEnd = end;
  }

  /** Records a replica's new log end offset. */
  appended(place: PartitionId, end: number): void {
    const { appended } = this.#of(place);
    if (end > (appended.at(-1)?.end ?? 0)) appended.push({ end, atMs: this.#nowMs });
  }

  /** Records a remote log that has been checked. */
  offloaded(place: PartitionId, { startOffset, endOffset }: RemoteLog): void {
    const deleted = this.#of(place);
    deleted.allowed = Math.max(deleted.allowed, startOffset);
    deleted.remoteEnd = endOffset;
  }

  appendedEnd(place: PartitionId): number {
    return this.#of(place).appended.at(-1)?.end ?? 0;
  }

  allowedStart(place: PartitionId): number {
    return this.#of(place).allowed;
  }

  requestedStart(place: PartitionId): number {
    return this.#of(place).requested;
  }

  answeredStart(place: PartitionId): number {
    return this.#of(place).answered;
  }

  /** Checks a log start offset that has just moved. Returns the violation, or undefined if there is none. */
  wrongStart(
    replica: Replica,
    { memory, isDamaged }: BrokerSeat,
    log: Pick<CommittedLog, 'madeAtMs'>,
  ): string | undefined {
    const start = replica.log?.startOffset ?? 0;
    const deleted = this.#of(replica);
    if (start <= Math.max(deleted.allowed, deleted.remoteEnd)) return undefined;
    if (replica.remote !== undefined) return `it begins at ${start}, but the remote log ends at ${deleted.remoteEnd}`;
    const { retentionBytes, retentionMs, changes } = this.#world.seed;
    // All other topics retain everything or are compacted, and compaction does not move the log start.
    const cleanup = replica.topic === topicName ? this.#world.seed.cleanup : 'none';
    const isBounded = cleanup === 'bytes' || (replica.topic === topicName && changes.includes('cleanup'));
    const last = deleted.appended.find(({ end }) => end >= start);
    if (last === undefined || start > deleted.committedEnd) return `it begins at ${start}, which is not committed`;
    const onDisk = segmentsOf(memory, replica, start).reduce(
      (sum, path) => sum + storedSegment(memory, path).length,
      0,
    );
    // A misdirected write does not extend its file, but the log cannot know that and still counts its bytes.
    const leftBytes = isDamaged ? Math.max(onDisk, replica.log?.sizeBytes ?? 0) : onDisk;
    // A marker has no trusted creation time, so leave out whatever was appended long enough ago.
    const aged = deleted.appended.findLast(({ atMs }) => this.#nowMs - atMs + deliveryMaxMs > retentionMs)?.end ?? 0;
    const madeAtMs = Math.min(last.atMs - deliveryMaxMs, log.madeAtMs(Math.max(deleted.allowed, aged), start));
    const ageMs = this.#nowMs - madeAtMs;
    const isRight = (isBounded && leftBytes >= retentionBytes) || (cleanup === 'age' && ageMs > retentionMs);
    if (!isRight)
      return `it begins at ${start}: ${leftBytes} bytes are left, and the deleted records were at most ${ageMs} ms old`;
    deleted.allowed = start;
    return undefined;
  }

  /** Records also age while the machines are suspended. */
  get #nowMs(): number {
    const { nowMs, suspendedMs } = this.#world.scheduler.time;
    return nowMs + suspendedMs;
  }

  /** The number of brokers that consider themselves the leader. */
  #leaderCount({ topic, partition }: PartitionId): number {
    return this.#seats().filter(({ life }) => life?.node?.partitions.byName(topic, partition)?.state.leader).length;
  }

  #of(place: PartitionId): Deleted {
    const name = partitionName(place);
    const known = this.#partitions.get(name) ?? {
      allowed: 0,
      requested: 0,
      answered: 0,
      committedEnd: 0,
      remoteEnd: 0,
      appended: [],
    };
    this.#partitions.set(name, known);
    return known;
  }
}
