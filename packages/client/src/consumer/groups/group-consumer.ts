/**
 * The public group consumer. Delivery is at least once: records that were not processed and committed when a member
 * stopped are redelivered, to another member or after a restart.
 *
 * Requesting the next record or batch marks the previous one as processed. Leaving the loop with `break` or an
 * exception does not mark the current one, unless the application has called `commit()`.
 */

import { DomainError, whenAborted } from '@fleetmq/shared';
import type { ProducerDeps } from '../../producer/deps.ts';
import { Producer } from '../../producer/producer.ts';
import type { PartitionRef } from '../../rpc/offsets.ts';
import { Consumer, endOfRecords } from '../consumer.ts';
import { consumerPart } from '../on-demand.ts';
import type * as RunCode from '../part.ts';
import { RecordReader } from '../reader.ts';
import type { ConsumedBatch, ConsumedRecord } from '../record.ts';
import { checkNextOffsets, type GroupMemberRef, type PartitionOffset } from './calls.ts';
import type { DeadLetters } from './dead-letters.ts';
import type { GroupEvents, GroupListener } from './events.ts';
import { GroupPartitions } from './group-partitions.ts';
import { checkCommitExtra, checkGroupOptions, type GroupConsumerOptions, groupSettingsOf } from './options.ts';
import type { RecordRunner } from './record-runner.ts';
import { checkRunOptions, type RunOptions } from './run.ts';
import { historyOfMember } from './topic-history.ts';
import type { TransactedPosition } from './transacted.ts';

/**
 * A member of a consumer group. It shares the partitions of its topics with the other members and resumes from the
 * group's committed offsets. Create it with `client.consumer({ group, ... })`, and read it with a loop or with `run`.
 *
 * If a loop ends with `break` or an exception, the current record is not marked as processed. A browser tab that is
 * closed or reloaded leaves its groups, but has no time to commit.
 *
 * If a topic is deleted, or the consumer loses permission to read a topic that its pattern matches, it continues with
 * its other topics. If a topic is recreated, the consumer continues at the new topic's start.
 *
 * @example
 * const consumer = client.consumer({ group: 'workers', topic: 'jobs', from: 'earliest', value: codec.string });
 * for await (const { value } of consumer) await handle(value);
 */
export class GroupConsumer<Key = Uint8Array, Value = Uint8Array> extends Consumer<Key, Value> {
  readonly #reader: RecordReader<Key, Value>;
  readonly #partitions: GroupPartitions<Key, Value>;
  readonly #deps: ProducerDeps;
  readonly #group: string;
  readonly #commitsEach: boolean;
  readonly #isManual: boolean;
  readonly #unavailableTimeoutMs: number | undefined;
  readonly #topics: readonly string[] | RegExp;

  /**
   * @throws `INVALID_REQUEST` or `INVALID_CONFIG` for an option that is misspelled or invalid.
   * @internal
   */
  constructor(given: GroupConsumerOptions<Key, Value>, deps: ProducerDeps) {
    const options = checkGroupOptions(given, deps.ports);
    const settings = groupSettingsOf(options);
    const reader = new RecordReader(options, deps);
    const partitions = new GroupPartitions(options, settings, deps, reader);
    super(reader, partitions, { ...options, ...deps });
    this.#reader = reader;
    this.#partitions = partitions;
    this.#deps = deps;
    this.#group = options.group;
    this.#commitsEach = settings.commit === 'each';
    this.#isManual = settings.commit === 'manual';
    this.#unavailableTimeoutMs = options.unavailableTimeoutMs;
    this.#topics = options.topics instanceof RegExp ? options.topics : settings.topics;
  }

  /** The member's ID and epoch, or undefined while it is not in the group. Kafka: `groupMetadata()`. */
  get member(): GroupMemberRef | undefined {
    const { member, history } = this.#partitions;
    if (member !== undefined) historyOfMember.set(member, history);
    return member;
  }

  /**
   * Adds a listener for `rebalance`, `stale` or `lag`, and returns a function that removes it. If a listener throws or
   * rejects, the consumer fails.
   *
   * @example
   * consumer.on('rebalance', ({ assigned, revoked }) => console.log({ assigned, revoked }));
   */
  on<Name extends keyof GroupEvents>(name: Name, listener: GroupListener<Name>): () => void {
    return this.#partitions.events.on(name, listener);
  }

  /**
   * Commits every record delivered so far, including the current one. During `run`, it commits only processed records.
   * With `offsets`, it commits exactly those; each is the next offset to read. Kafka: `commitSync()`.
   *
   * @throws `STALE_EPOCH` if a partition now belongs to another member, which receives its uncommitted records.
   * @throws `INVALID_REQUEST` if an offset is past the end of its partition.
   * @throws `TOPIC_NOT_FOUND` if an offset belongs to a topic that was deleted, even if it has been recreated.
   * @example
   * await consumer.commit([{ topic: record.topic, partition: record.partition, offset: record.offset + 1 }]);
   */
  commit(offsets?: readonly PartitionOffset[]): Promise<void>;
  async commit(offsets?: readonly PartitionOffset[], extra?: unknown): Promise<void> {
    checkCommitExtra(extra);
    if (offsets !== undefined) checkNextOffsets(offsets);
    await this.#partitions.commit(offsets);
  }

  /**
   * Called by `producer.transaction(work, { consumer })`. Applications do not call it themselves.
   *
   * @throws `INVALID_REQUEST` unless the consumer has `commit: 'manual'` and is read by a loop.
   * @internal
   */
  beginTransaction(): TransactedPosition {
    if (!this.#isManual || this.#partitions.running !== undefined) {
      const text =
        "a consumer in a transaction needs commit: 'manual' and a loop instead of run(); otherwise its offsets are committed outside the transaction";
      throw new DomainError('INVALID_REQUEST', text);
    }
    const { transacted } = this.#partitions;
    transacted.begin();
    return transacted;
  }

  /** Yields one partition's batch at a time. Requesting the next batch marks the previous one as processed. */
  override batches(none?: undefined): AsyncGenerator<ConsumedBatch<Key, Value>, void, undefined> {
    const batches = super.batches(none);
    return this.#commitsEach ? this.#committing(batches) : batches;
  }

  /** Yields every batch that has arrived, from any partition. Requesting the next ones marks these as processed. */
  override polls(none?: undefined): AsyncGenerator<readonly ConsumedBatch<Key, Value>[], void, undefined> {
    const polls = super.polls(none);
    return this.#commitsEach ? this.#committing(polls) : polls;
  }

  override [Symbol.asyncIterator](): AsyncIterator<ConsumedRecord<Key, Value>, void, undefined> {
    const records = super[Symbol.asyncIterator]();
    return this.#commitsEach ? this.#committing({ [Symbol.asyncIterator]: () => records }) : records;
  }

  /**
   * Calls `eachRecord` for every record, up to `concurrency` at a time, and commits each partition up to its first
   * unfinished record. Resolves when `until` is reached or the consumer is closed. KafkaJS: `run({ eachMessage })`.
   *
   * It rejects with the first handler error that neither `retry` nor `deadLetterTopic` absorbs, after waiting for the
   * other running handlers as `close` does. An error while the consumer is closing, or while the record's partition is
   * being revoked, is ignored, and the record is redelivered.
   *
   * @throws `INVALID_REQUEST` or `INVALID_CONFIG` for an option that is misspelled or invalid.
   * @example
   * await consumer.run({
   *   eachRecord: ({ value }, { signal }) => fetch(webhook, { method: 'POST', body: value, signal }),
   *   concurrency: 50,
   *   retry: { attempts: 5 },
   * });
   */
  async run(options: RunOptions<Key, Value>): Promise<void> {
    const given = checkRunOptions(options, this.#topics);
    const eachRecord = this.#deps.ports.tracing?.handler(given.eachRecord, this.#group) ?? given.eachRecord;
    const checked = { ...given, eachRecord };
    this.#reader.claim();
    const part = this.#deps.parts.loaded(consumerPart) ?? (await this.#loadRunCode());
    if (part === undefined) return;
    const { deadLetterTopic } = checked;
    let deadLetters: DeadLetters | undefined;
    const openDeadLetters = async (signal: AbortSignal): Promise<void> => {
      if (deadLetterTopic === undefined) return;
      deadLetters = new part.DeadLetters(deadLetterTopic, {
        metadata: this.#deps.metadata,
        createProducer: (compression) => new Producer({ compression }, { ...this.#deps, onClosed: () => undefined }),
      });
      await deadLetters.check(signal);
    };
    const runner = new part.RecordRunner<ConsumedRecord<Key, Value>>({
      concurrency: Math.floor(checked.concurrency ?? 1),
      signal: this.#reader.signal,
      laneOf: (record) => part.laneOf(record, checked.byKey ?? true),
      work: (record, progress) => part.workOn(record, checked, progress, this.#deps.ports, deadLetters),
      onSettled: (progress) =>
        this.#commitsEach ? this.#partitions.commitProcessed([progress]) : this.#reader.yieldIfDue(),
      onFailed: () => {
        // The reader may be waiting for a record that never arrives.
        this.#reader.stop();
        this.#partitions.interrupt(new DomainError('CANCELLED', 'the handler failed on another record'));
      },
    });
    // Deferred, because a handler may have caused the change.
    this.#reader.onChange = () => queueMicrotask(() => runner.look());
    // The records that arrived before a fetch error are still processed.
    const work = this.#feed(runner, openDeadLetters).finally(() => runner.drainUnpaused());
    this.#partitions.running = work.catch(() => undefined);
    // Whatever stops the reader, `close` limits the wait for the handlers that are still running.
    const stopped = new Promise<void>((resolve) => whenAborted(this.#reader.signal, resolve));
    try {
      await Promise.race([work, stopped.then(() => this.close())]);
      runner.assertNoFailure();
      this.#reader.assertNotAborted();
    } finally {
      await this.close();
      await deadLetters?.close();
    }
  }

  /** Starts the consumer meanwhile, whose timeout limits an outage. Resolves with undefined if the consumer is closed first. */
  async #loadRunCode(): Promise<typeof RunCode | undefined> {
    const { signal } = this.#reader;
    const loading = this.#deps.parts.loadWhenOnline(consumerPart, signal, this.#unavailableTimeoutMs);
    try {
      const [part] = await Promise.all([loading, this.begin()]);
      return part;
    } catch (error) {
      const wasStopped = signal.aborted;
      await this.close();
      this.#reader.assertNotAborted();
      if (wasStopped) return undefined;
      throw error;
    }
  }

  async #feed(
    runner: RecordRunner<ConsumedRecord<Key, Value>>,
    prepare: (signal: AbortSignal) => Promise<void>,
  ): Promise<void> {
    this.#reader.untilProcessed = () => runner.drainUnpaused();
    await Promise.all([this.begin(), prepare(this.#reader.signal)]);
    for (let batch = await this.#reader.next(); batch !== undefined; batch = await this.#reader.next()) {
      const { records, buffered } = batch;
      const { progress } = buffered;
      // A seek, a pause or a revocation has made the batch stale.
      if (buffered.generation !== progress.generation) continue;
      this.#reader.count(records.length);
      const end = this.#reader.endOf(batch);
      progress.deliver(end, endOfRecords(records));
      await runner.push(progress, records, end);
    }
    await runner.drain();
  }

  async *#committing<Item extends PartitionRef | readonly PartitionRef[]>(
    items: AsyncIterable<Item>,
  ): AsyncGenerator<Item, void, undefined> {
    for await (const item of items) {
      const partitions = ([] as PartitionRef[]).concat(item);
      yield item;
      await this.#partitions.commitProcessed(partitions);
    }
  }
}
