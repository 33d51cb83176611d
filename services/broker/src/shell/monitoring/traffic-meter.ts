/**
 * Counts what producers append and what consumers are sent: as totals for the metrics, and as recent rates for
 * MonitoringService. Memory is bounded by the topics that exist, and the number of series by `seriesMax`.
 *
 * Traffic is added to a series only when the metrics are collected. A topic can therefore lose its series to a more active
 * one, and still every record appears in exactly one counter, and no counter falls.
 */
import { isInternalTopic } from '@fleetmq/metadata';
import { FrameCursor } from '@fleetmq/record';
import type { Clock } from '@fleetmq/shared';
import type { MetricsRegistry, Reading } from '@fleetmq/shared/node';
import { intervalMs, noTraffic, type Traffic, TrafficHistory } from '../../domain/traffic-history.ts';
import type { PartitionAnswer } from '../../wire/fetch.ts';

export const historyMs = 3_600_000;
/** The label of the topics past the limit. No topic can have this name. */
export const otherTopics = '(other)';

/** A topic loses its series only to one whose last traffic is this much later, so busy topics keep theirs. */
const idleMs = 10_000;

interface TopicTraffic {
  /** The traffic since the last collection. */
  readonly uncollected: Traffic;
  readonly recent: TrafficHistory;
  activeAtMs: number;
}

const counters = [
  ['recordsIn', 'records_in', 'Records appended by producers'],
  ['bytesIn', 'bytes_in', 'Batch bytes appended by producers'],
  ['recordsOut', 'records_out', 'Records sent to consumers'],
  ['bytesOut', 'bytes_out', 'Batch bytes sent to consumers'],
] as const;

export class TrafficMeter {
  /** The traffic of all topics but the internal ones. */
  readonly history: TrafficHistory = new TrafficHistory(historyMs / intervalMs);
  readonly #clock: Clock;
  readonly #seriesMax: number;
  readonly #totals = noTraffic();
  readonly #topics = new Map<string, TopicTraffic>();
  /** The totals of the topics that have their own series. */
  readonly #series = new Map<string, Traffic>();
  #others: Traffic | undefined;

  constructor(registry: MetricsRegistry, clock: Clock, seriesMax: number) {
    this.#clock = clock;
    this.#seriesMax = seriesMax;
    for (const [field, name, help] of counters) {
      const note = name.endsWith('_in') ? '. It includes the writes to internal topics such as __groups' : '';
      registry.observedCounter({ name: `fleetmq_broker_${name}`, help: `${help}${note}.` }, () => this.#totals[field]);
      registry.sampledCounter(
        { name: `fleetmq_topic_${name}`, help: `${help}, by topic.`, labels: ['topic'], seriesMax: seriesMax + 1 },
        () => this.#collect(field),
      );
    }
  }

  get sentBytes(): number {
    return this.#totals.bytesOut;
  }

  onProduced(topic: string, records: number, bytes: number): void {
    for (const traffic of this.#countsOf(topic)) {
      traffic.recordsIn += records;
      traffic.bytesIn += bytes;
    }
  }

  /** Must be called before the batches are released. It reads only the frames' trailers. */
  onSent(answers: readonly Pick<PartitionAnswer, 'target' | 'batches'>[]): void {
    let records = 0;
    let bytes = 0;
    answers.forEach(({ target, batches }, index) => {
      for (const cursor = new FrameCursor(batches); cursor.next() === 'frame';) records += cursor.trailer.recordCount;
      bytes += batches.length;
      // Consecutive partitions of one topic are counted together.
      if (bytes === 0 || answers[index + 1]?.target.topic === target.topic) return;
      this.onConsumed(target.topic, records, bytes);
      records = 0;
      bytes = 0;
    });
  }

  onConsumed(topic: string, records: number, bytes: number): void {
    for (const traffic of this.#countsOf(topic)) {
      traffic.recordsOut += records;
      traffic.bytesOut += bytes;
    }
  }

  /** A topic's traffic per second over the last 10 to 15 s. */
  ratesOf(topic: string): Traffic {
    return this.#topics.get(topic)?.recent.average(this.#clock.wallMs()) ?? noTraffic();
  }

  forgetDeleted(exists: (topic: string) => boolean): void {
    for (const [topic, { uncollected }] of this.#topics) {
      if (exists(topic)) continue;
      moveTraffic(uncollected, this.#totalsOf(topic));
      this.#topics.delete(topic);
      this.#series.delete(topic);
    }
  }

  #countsOf(topic: string): Traffic[] {
    const wallMs = this.#clock.wallMs();
    const known = this.#topics.get(topic) ?? this.#add(topic);
    known.activeAtMs = wallMs;
    const counts = [this.#totals, known.uncollected, known.recent.at(wallMs)];
    if (!isInternalTopic(topic)) counts.push(this.history.at(wallMs));
    return counts;
  }

  #add(topic: string): TopicTraffic {
    if (this.#series.size < this.#seriesMax) this.#series.set(topic, noTraffic());
    const added = { uncollected: noTraffic(), recent: new TrafficHistory(2), activeAtMs: 0 };
    this.#topics.set(topic, added);
    return added;
  }

  #collect(field: keyof Traffic): Reading[] {
    if (this.#topics.size > this.#series.size) this.#reassignSeries();
    for (const [topic, { uncollected }] of this.#topics) moveTraffic(uncollected, this.#totalsOf(topic));
    const readings = Array.from(this.#series, ([topic, totals]) => ({ labels: [topic], value: totals[field] }));
    return this.#others === undefined ? readings : [...readings, { labels: [otherTopics], value: this.#others[field] }];
  }

  #reassignSeries(): void {
    const ranked = Array.from(this.#topics, ([topic, { activeAtMs }]) => {
      return { topic, rank: activeAtMs + (this.#series.has(topic) ? idleMs : 0) };
    }).sort((left, right) => right.rank - left.rank);
    for (const [position, { topic }] of ranked.entries()) {
      if (position >= this.#seriesMax) this.#series.delete(topic);
      else if (!this.#series.has(topic)) this.#series.set(topic, noTraffic());
    }
  }

  #totalsOf(topic: string): Traffic {
    const own = this.#series.get(topic);
    if (own !== undefined) return own;
    this.#others ??= noTraffic();
    return this.#others;
  }
}

function moveTraffic(from: Traffic, to: Traffic): void {
  for (const [field] of counters) {
    to[field] += from[field];
    from[field] = 0;
  }
}
