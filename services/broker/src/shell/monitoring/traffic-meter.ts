/**
 * Counts what producers append and what consumers are sent: as totals for the metrics, and as recent rates for
 * MonitoringService. Memory is bounded by the topics that exist, and the number of series by `seriesMax`.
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

interface TopicTraffic {
  /** Shared by all topics past the limit. */
  readonly totals: Traffic;
  readonly recent: TrafficHistory;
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
  /** By label. A topic keeps its series until it is deleted, because a counter must never fall. */
  readonly #series = new Map<string, Traffic>();

  constructor(registry: MetricsRegistry, clock: Clock, seriesMax: number) {
    this.#clock = clock;
    this.#seriesMax = seriesMax;
    for (const [field, name, help] of counters) {
      registry.observedCounter({ name: `fleetmq_broker_${name}`, help: `${help}.` }, () => this.#totals[field]);
      registry.sampledCounter(
        { name: `fleetmq_topic_${name}`, help: `${help}, by topic.`, labels: ['topic'], seriesMax: seriesMax + 1 },
        (): Reading[] => [...this.#series].map(([topic, totals]) => ({ labels: [topic], value: totals[field] })),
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
    for (const { target, batches } of answers) {
      if (batches.length === 0) continue;
      let records = 0;
      for (const cursor = new FrameCursor(batches); cursor.next() === 'frame'; ) records += cursor.trailer.recordCount;
      this.onConsumed(target.topic, records, batches.length);
    }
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
    for (const topic of this.#topics.keys()) {
      if (exists(topic)) continue;
      this.#topics.delete(topic);
      this.#series.delete(topic);
    }
  }

  #countsOf(topic: string): Traffic[] {
    const wallMs = this.#clock.wallMs();
    const { totals, recent } = this.#topics.get(topic) ?? this.#add(topic);
    const counts = [this.#totals, totals, recent.at(wallMs)];
    if (!isInternalTopic(topic)) counts.push(this.history.at(wallMs));
    return counts;
  }

  #add(topic: string): TopicTraffic {
    const named = this.#series.size - Number(this.#series.has(otherTopics));
    const label = named < this.#seriesMax ? topic : otherTopics;
    const added = { totals: this.#series.get(label) ?? noTraffic(), recent: new TrafficHistory(2) };
    this.#series.set(label, added.totals);
    this.#topics.set(topic, added);
    return added;
  }
}
