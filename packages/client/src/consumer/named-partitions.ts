/**
 * The partitions of a consumer without a group: either every partition of the named topics, including those added
 * later, or an explicit assignment. If `until` names an end, each partition gets an end offset.
 */
import { formatTopicPartition, type Offset, type Timer } from '@fleetmq/shared';
import { cancelled, toClientError } from '../rpc/errors.ts';
import type { ConsumerDeps, ConsumerOptions } from './options.ts';
import { type Assignment, originOf, resolveAssignment } from './plan.ts';
import { PartitionProgress, type Until } from './progress.ts';
import type { PartitionSource, RecordReader } from './reader.ts';

export class NamedPartitions<Key, Value> implements PartitionSource {
  readonly #options: ConsumerOptions<Key, Value>;
  readonly #deps: ConsumerDeps;
  readonly #reader: RecordReader<Key, Value>;
  readonly #discoverMs: number;
  #discovery: Timer | undefined;
  #isDiscovering = false;
  #endTimer: Timer | undefined;

  constructor(options: ConsumerOptions<Key, Value>, deps: ConsumerDeps, reader: RecordReader<Key, Value>) {
    this.#discoverMs = options.discoverMs ?? 30_000;
    this.#options = options;
    this.#deps = deps;
    this.#reader = reader;
  }

  async start(): Promise<void> {
    const assignment = await this.#assign();
    const { until } = this.#options;
    const starts = await this.#reader.resolve(assignment.map((entry) => ({ ...entry, position: entry.from })));
    const made = assignment.map(
      ({ topic, topicId, partition, from: own }, index) =>
        new PartitionProgress(topic, partition, starts[index] as Offset, originOf(own), topicId),
    );
    if (until !== undefined) await this.#setEnds(made, until);
    const { signal } = this.#reader;
    if (signal.aborted) throw cancelled(signal.reason);
    for (const progress of made) this.#reader.add(progress);
    const isOpenEnded = until === undefined || (typeof until === 'object' && 'count' in until);
    if (this.#options.assignment === undefined && isOpenEnded) {
      this.#discovery = this.#deps.ports.timers.every(this.#discoverMs, () => void this.#discover());
    }
  }

  close(): Promise<void> {
    this.#discovery?.cancel();
    this.#endTimer?.cancel();
    return Promise.resolve();
  }

  #assign(): Promise<Assignment[]> {
    return resolveAssignment(this.#deps.metadata, this.#options, this.#reader.bounds());
  }

  async #setEnds(made: readonly PartitionProgress[], until: Until): Promise<void> {
    if (typeof until === 'object' && 'count' in until) return;
    const { clock, timers } = this.#deps.ports;
    const delayMs = until instanceof Date ? until.getTime() - clock.wallMs() : 0;
    if (delayMs > 0) {
      // The end offsets for a future time are resolved at that time. Every record that arrives earlier is wanted.
      this.#endTimer = timers.after(Math.min(delayMs, 2 ** 31 - 1), () => void this.#setEndsLater(made, until));
      return;
    }
    const position = until === 'end' ? 'latest' : until;
    const ends = await this.#reader.resolve(made.map(({ topic, partition }) => ({ topic, partition, position })));
    made.forEach((progress, index) => {
      progress.end = ends[index] as Offset;
    });
  }

  async #setEndsLater(made: readonly PartitionProgress[], until: Until): Promise<void> {
    try {
      await this.#setEnds(made, until);
      this.#reader.noteEnds(made);
    } catch (error) {
      this.#reader.fail(toClientError(error));
    }
  }

  /** Finds newly added partitions. All their records are newer than the consumer, so they are read in full. */
  async #discover(): Promise<void> {
    // The previous round may still be waiting for the new partitions to get leaders.
    if (this.#isDiscovering) return;
    this.#isDiscovering = true;
    try {
      const known = new Set([...this.#reader.partitions].map(nameOf));
      const added = (await this.#assign()).filter((entry) => !known.has(nameOf(entry)));
      const starts = await this.#reader.resolve(added.map((entry) => ({ ...entry, position: 'earliest' as const })));
      added.forEach(({ topic, topicId, partition }, index) => {
        this.#reader.add(new PartitionProgress(topic, partition, starts[index] as Offset, 'earliest', topicId));
      });
    } catch {
      // The next round retries. Partitions that are already being read report their own errors.
    } finally {
      this.#isDiscovering = false;
    }
  }
}

function nameOf({ topic, partition }: { readonly topic: string; readonly partition: number }): string {
  return formatTopicPartition(topic, partition);
}
