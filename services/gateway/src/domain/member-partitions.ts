/**
 * Tracks the partitions that a group member reads in its subscription, and those being revoked. A revoked partition is
 * no longer read, but the member keeps it for a grace period in which the consumer can commit its offset.
 */
import { formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';

export interface AssignmentChange {
  /** Not to be read any more. */
  readonly gone: readonly TopicPartitionName[];
  /** To be read once it is known where they begin: see `begin`. */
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

  /** What the coordinator is told that the member has. What is due by now is given up by it. */
  ownedAt(nowMs: number): TopicPartitionName[] {
    for (const [key, { atMs }] of this.#releasing) if (atMs <= nowMs) this.#releasing.delete(key);
    return [...this.reading, ...[...this.#releasing.values()].map(({ target }) => target)];
  }

  /** When the next partition is to be given up; Infinity: none is. */
  get nextReleaseMs(): number {
    return Math.min(...[...this.#releasing.values()].map(({ atMs }) => atMs));
  }

  /** `assignment`: all that the member may read. */
  assign(assignment: readonly TopicPartitionName[], nowMs: number): AssignmentChange {
    const assigned = new Set(assignment.map(keyOf));
    const gone = this.reading.filter((target) => !assigned.has(keyOf(target)));
    for (const target of gone) {
      this.#reading.delete(keyOf(target));
      this.#releasing.set(keyOf(target), { target, atMs: nowMs + this.#releaseDelayMs });
    }
    return { gone, added: assignment.filter((target) => !this.#reading.has(keyOf(target))) };
  }

  /** The reading of these has ended. They count as given up, and come again. */
  end(targets: readonly TopicPartitionName[]): void {
    for (const target of targets) this.#reading.delete(keyOf(target));
  }

  /** These are read from now on. Those that are not, although they were assigned, count as given up, and come again. */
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
