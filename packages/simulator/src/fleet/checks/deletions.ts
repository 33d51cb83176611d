/**
 * Checks that the front of each log lacks only what DeleteRecords requested and what retention may delete by size or
 * age (P23). Records whose deletion was acknowledged must not reappear.
 */
import type { Replica } from '@fleetmq/broker/sim';
import type { BrokerSeat } from '../broker-seat.ts';
import { type FleetWorld, type PartitionId, partitionName, topicName } from '../world.ts';
import { type CommittedLog, segmentsOf } from './committed.ts';
import { storedSegment } from './stored-segment.ts';

/**
 * Ages are those of records, which were made before a leader appended them: at most so long, unless their own times show more.
 * A request may wait for a paused broker long after its caller has given up.
 */
const deliveryMaxMs = 20_000;

interface Deleted {
  /** The highest log start that is right. */
  allowed: number;
  /** The highest offset that DeleteRecords was called with. */
  requested: number;
  /** Whoever begins to read finds nothing before it. */
  answered: number;
  committedEnd: number;
  /** Ends of logs and when they were first reached, rising. Commitment may come much later, when too few replicas are in sync. */
  readonly appended: { readonly end: number; readonly atMs: number }[];
}

export class Deletions {
  readonly #world: FleetWorld;
  readonly #seats: () => readonly BrokerSeat[];
  /** By the names of their places. */
  readonly #partitions = new Map<string, Deleted>();

  constructor(world: FleetWorld, seats: () => readonly BrokerSeat[]) {
    this.#world = world;
    this.#seats = seats;
  }

  /** From now on nothing before the offset has to be there. */
  asked(place: PartitionId, beforeOffset: number): void {
    const deleted = this.#of(place);
    deleted.allowed = Math.max(deleted.allowed, beforeOffset);
    deleted.requested = Math.max(deleted.requested, beforeOffset);
  }

  /** Nobody is held to it while a leader that was replaced does not know that: it shows on what its successor has deleted. */
  answered(place: PartitionId, startOffset: number): void {
    if (this.#leaderCount(place) > 1) return;
    const deleted = this.#of(place);
    deleted.answered = Math.max(deleted.answered, startOffset);
  }

  committed(place: PartitionId, end: number): void {
    this.#of(place).committedEnd = end;
  }

  /** A log of this partition ends there now. */
  appended(place: PartitionId, end: number): void {
    const { appended } = this.#of(place);
    if (end > (appended.at(-1)?.end ?? 0)) appended.push({ end, atMs: this.#nowMs });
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

  /** What is wrong with the start of this log, which has just moved; undefined: nothing. */
  wrongStart(
    replica: Replica,
    { memory, isDamaged }: BrokerSeat,
    log: Pick<CommittedLog, 'madeAtMs'>,
  ): string | undefined {
    const start = replica.log?.startOffset ?? 0;
    const deleted = this.#of(replica);
    if (start <= deleted.allowed) return undefined;
    const { retentionBytes, retentionMs, changes } = this.#world.seed;
    // All other topics keep everything, or are compacted, which moves no start.
    const cleanup = replica.topic === topicName ? this.#world.seed.cleanup : 'none';
    const isBounded = cleanup === 'bytes' || (replica.topic === topicName && changes.includes('cleanup'));
    const last = deleted.appended.find(({ end }) => end >= start);
    if (last === undefined || start > deleted.committedEnd) return `it begins at ${start}, which is not committed`;
    const onDisk = segmentsOf(memory, replica, start).reduce(
      (sum, path) => sum + storedSegment(memory, path).length,
      0,
    );
    // A write that landed elsewhere in its file has not made it longer: the log counts it still, and cannot know better.
    const leftBytes = isDamaged ? Math.max(onDisk, replica.log?.sizeBytes ?? 0) : onDisk;
    const madeAtMs = Math.min(last.atMs - deliveryMaxMs, log.madeAtMs(deleted.allowed, start));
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

  /** How many brokers take themselves for the leader. */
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
      appended: [],
    };
    this.#partitions.set(name, known);
    return known;
  }
}
