/**
 * Tracks the partitions that a group member reads in its subscription, and those being revoked. A revoked partition is
 * no longer read, but the member keeps it for a grace period in which the consumer can commit its offset.
 */
import { formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';

export interface AssignmentChange {
  /** The partitions that the member must stop reading. */
  readonly gone: readonly TopicPartitionName[];
  /** The partitions to start reading once their start offsets are known. See `begin`. */
  readonly added: readonly TopicPartitionName[];
}

interface Release {
  readonly target: TopicPartitionName;
  readonly atMs: number;
}

export class MemberPartitions {
  readonly #releaseDelayMs: number;
  readonly #reading = new Map<string, TopicPartitionName>();
  readonly #releasing = new Map<string, Release>();

  constructor(releaseDelayMs: number) {
    this.#releaseDelayMs = releaseDelayMs;
  }

  get reading(): TopicPartitionName[] {
    return [...this.#reading.values()];
  }

  /**
   * Returns the partitions to report to the coordinator as owned, after releasing those whose grace period has ended.
   */
  ownedAt(nowMs: number): TopicPartitionName[] {
    for (const [key, { atMs }] of this.#releasing) if (atMs <= nowMs) this.#releasing.delete(key);
    return [...this.reading, ...[...this.#releasing.values()].map(({ target }) => target)];
  }

  /** The time at which the next revoked partition is released, or Infinity if there is none. */
  get nextReleaseMs(): number {
    return Math.min(...[...this.#releasing.values()].map(({ atMs }) => atMs));
  }

  /** Applies a new assignment, which lists every partition that the member may read. */
  assign(assignment: readonly TopicPartitionName[], nowMs: number): AssignmentChange {
    const assigned = new Set(assignment.map(keyOf));
    const gone = this.reading.filter((target) => !assigned.has(keyOf(target)));
    for (const target of gone) {
      this.#reading.delete(keyOf(target));
      this.#releasing.set(keyOf(target), { target, atMs: nowMs + this.#releaseDelayMs });
    }
    return { gone, added: assignment.filter((target) => !this.#reading.has(keyOf(target))) };
  }

  /** Marks partitions as no longer being read. They count as released, so the coordinator assigns them again. */
  end(targets: readonly TopicPartitionName[]): void {
    for (const target of targets) this.#reading.delete(keyOf(target));
  }

  /**
   * Marks partitions as being read. An assigned partition that is not passed here counts as released, so the
   * coordinator assigns it again.
   */
  begin(targets: readonly TopicPartitionName[]): void {
    for (const { topic, partition } of targets) {
      const key = keyOf({ topic, partition });
      this.#releasing.delete(key);
      this.#reading.set(key, { topic, partition });
    }
  }
}

function keyOf({ topic, partition }: TopicPartitionName): string {
  return formatTopicPartition(topic, partition);
}
