/**
 * A consumer that shares the partitions of its topics with the other members of a group, and goes on where the group has come to. Records
 * come at least once: what was not finished and committed when a member ends comes again, at another one or after a restart.
 *
 * Who asks for the next record or batch has finished with the one before. Whoever leaves the loop, by `break` or by an error, has not
 * finished with the one that it had, unless it has called `commit()`.
 */

import { DomainError } from '@fleetmq/shared';
import { Producer, type ProducerDeps } from '../../producer/producer.ts';
import { Consumer, endOfRecords } from '../consumer.ts';
import { RecordReader } from '../reader.ts';
import type { ConsumedBatch, ConsumedRecord } from '../record.ts';
import type { GroupMemberRef, PartitionOffset } from './calls.ts';
import type { GroupEvents, GroupListener } from './events.ts';
import { GroupPartitions } from './group-partitions.ts';
import { checkGroupOptions, type GroupConsumerOptions } from './options.ts';
import { RecordRunner } from './record-runner.ts';
import { checkDeadLetters, concurrencyOf, laneOf, type RunOptions, workOn } from './run.ts';
import type { TransactedPosition } from './transacted.ts';

export class GroupConsumer<Key = Uint8Array, Value = Uint8Array> extends Consumer<Key, Value> {
  readonly #reader: RecordReader<Key, Value>;
  readonly #partitions: GroupPartitions<Key, Value>;
  readonly #deps: ProducerDeps;
  readonly #commitsEach: boolean;
  readonly #isManual: boolean;
  readonly #topics: readonly string[] | RegExp;

  /** INVALID_REQUEST, INVALID_CONFIG. */
  constructor(options: GroupConsumerOptions<Key, Value>, deps: ProducerDeps) {
    const settings = checkGroupOptions(options as GroupConsumerOptions<never, never>);
    const reader = new RecordReader(options, deps);
    const partitions = new GroupPartitions(options, settings, deps, reader);
    super(reader, partitions, { ...options, ...deps });
    this.#reader = reader;
    this.#partitions = partitions;
    this.#deps = deps;
    this.#commitsEach = settings.commit === 'each';
    this.#isManual = settings.commit === 'manual';
    this.#topics = options.topics instanceof RegExp ? options.topics : settings.topics;
  }

  /** As whom it commits; undefined while it is no member. */
  get member(): GroupMemberRef | undefined {
    return this.#partitions.member;
  }

  /** Returns what takes the listener away again. An error of a listener ends the consumer. */
  on<Name extends keyof GroupEvents>(name: Name, listener: GroupListener<Name>): () => void {
    return this.#partitions.events.on(name, listener);
  }

  /**
   * Commits everything that was handed over, or just the given offsets, each the next to be read. While `run` runs: what is finished.
   * STALE_EPOCH: some of it is not this member's any more, and its records come again.
   */
  commit(offsets?: readonly PartitionOffset[]): Promise<void> {
    return this.#partitions.commit(offsets);
  }

  /** What `transaction(work, { consumer })` calls for its consumer. INVALID_REQUEST unless only transactions commit for it. */
  beginTransaction(): TransactedPosition {
    if (!this.#isManual || this.#partitions.settlesByItself) {
      const text =
        "a consumer in a transaction needs commit: 'manual', and a loop instead of run: else its offsets count without it";
      throw new DomainError('INVALID_REQUEST', text);
    }
    const { transacted } = this.#partitions;
    transacted.begin();
    return transacted;
  }

  override batches(): AsyncGenerator<ConsumedBatch<Key, Value>, void, undefined> {
    const batches = super.batches();
    return this.#commitsEach ? this.#committing(batches) : batches;
  }

  override polls(): AsyncGenerator<readonly ConsumedBatch<Key, Value>[], void, undefined> {
    const polls = super.polls();
    return this.#commitsEach ? this.#committing(polls) : polls;
  }

  override [Symbol.asyncIterator](): AsyncIterator<ConsumedRecord<Key, Value>, void, undefined> {
    const records = super[Symbol.asyncIterator]();
    return this.#commitsEach ? this.#committing({ [Symbol.asyncIterator]: () => records }) : records;
  }

  /**
   * Works on each record, many at once if asked, and commits up to the first one that is not finished. Resolves where `until` says, or when
   * the consumer is closed. Rejects with the first failure that neither `retry` nor `deadLetterTopic` takes; what runs by then ends first. What
   * fails after the end of the consumer, or when its partition is to go, is no failure: its record comes again.
   */
  async run(options: RunOptions<Key, Value>): Promise<void> {
    const concurrency = concurrencyOf(options as RunOptions<never, never>);
    checkDeadLetters(options.deadLetterTopic, this.#topics);
    this.#reader.claim();
    this.#partitions.settlesByItself = true;
    const runner = new RecordRunner(concurrency, this.#reader.signal, {
      onSettled: this.#commitsEach ? () => this.#partitions.commitAll() : undefined,
      // It may wait for a record that never comes.
      onFailed: () => this.#reader.stop(),
    });
    // Not at once: the news may come from the work itself.
    this.#reader.onChange = () => queueMicrotask(() => runner.look());
    let deadLetters: Producer | undefined;
    const openDeadLetters = (): Producer => {
      deadLetters ??= new Producer({}, { ...this.#deps, onClosed: () => undefined });
      return deadLetters;
    };
    try {
      await this.#feed(runner, options, openDeadLetters);
    } catch (error) {
      // The records that arrived before a fetch error are still processed.
      await runner.drainUnpaused();
      throw error;
    } finally {
      await this.close();
      await deadLetters?.close();
    }
  }

  async #feed(runner: RecordRunner, options: RunOptions<Key, Value>, openDeadLetters: () => Producer): Promise<void> {
    const { signal } = this.#reader;
    await this.begin();
    for (let batch = await this.#reader.next(); batch !== undefined; batch = await this.#reader.next()) {
      const { records, buffered } = batch;
      const { progress } = buffered;
      // A seek, a pause or the group has dropped it meanwhile.
      if (buffered.generation !== progress.generation) continue;
      this.#reader.count(records.length);
      const end = this.#reader.endOf(batch);
      progress.deliver(end, endOfRecords(records));
      const offsets = records.map(({ offset }) => offset);
      const taken = runner.take(progress, offsets, end);
      for (const record of records) {
        const lane = laneOf(record as ConsumedRecord<never, never>, options.byKey ?? true);
        const work = () =>
          workOn(record, options, { signal, stopped: progress.stopped }, this.#deps.ports, openDeadLetters);
        await runner.push({ lane, taken, offset: record.offset, work });
      }
    }
    await runner.drain();
    this.#reader.assertNotAborted();
  }

  async *#committing<Item>(items: AsyncIterable<Item>): AsyncGenerator<Item, void, undefined> {
    for await (const item of items) {
      yield item;
      await this.#partitions.commitAll();
    }
  }
}
