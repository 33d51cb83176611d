/**
 * An idempotent Kafka producer that works as librdkafka's does. With a transactional ID it keeps one epoch, and
 * continues its sequence numbers, across transactions. All its writes go into the history.
 */
import type { Api, Init } from '@fleetmq/kafka';
import {
  AddOffsetsToTxn,
  AddPartitionsToTxn,
  EndTxn,
  InitProducerId,
  Produce,
  TxnOffsetCommit,
  type TxnOffsetCommitRequest,
} from '@fleetmq/kafka/messages';
import { kafkaBatch } from '@fleetmq/kafka/testing/batches';
import { chunksOf, DomainError } from '@fleetmq/shared';
import { type FleetHistory, type SentRecord, tombstoneHeader } from '../checks/history.ts';
import { groupId } from '../clients/group-calls.ts';
import { partitionName } from '../world.ts';
import { type CallOptions, Channel, type Outcome, sleep } from './channel.ts';
import type { KafkaClient } from './connection.ts';

/** The member and the offsets that a transaction commits. */
export type OffsetCommit = Init<TxnOffsetCommitRequest>;

export const memberErrors: readonly Outcome[] = ['UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'FENCED_INSTANCE_ID'];
const epochErrors: readonly Outcome[] = ['INVALID_PRODUCER_EPOCH', 'PRODUCER_FENCED'];
const noIdentity = { producerId: -1n, producerEpoch: -1 };
/** A log detects the retries of this many batches. */
const inFlightMax = 5;
/** The fraction of transactions that are aborted. */
const abortRate = 0.15;
const padding = 'x'.repeat(90);

export class KafkaProducer {
  /** Whether another producer has taken over the transactional ID. */
  isFenced = false;
  readonly #client: KafkaClient;
  readonly #history: FleetHistory;
  readonly #process: number;
  readonly #transactionalId: string | null;
  readonly #data: Channel;
  readonly #coordinator: Channel;
  readonly #sequences = new Map<string, number>();
  #identity = noIdentity;
  #values = 0;

  constructor(client: KafkaClient, history: FleetHistory, transactionalId: string | null) {
    this.#client = client;
    this.#history = history;
    this.#process = history.nextProcess();
    this.#transactionalId = transactionalId;
    this.#data = new Channel(client);
    this.#coordinator = new Channel(client);
  }

  /** Returns a value that is unique in the run. */
  nextValue(): string {
    return `${this.#process}-${this.#values++}`;
  }

  /** The first call takes over the transactional ID, and later ones renew the epoch (KIP-360). */
  async init(): Promise<void> {
    const { transactionTimeoutMs } = this.#client.world.seed;
    const { outcome, response } = await this.#coordinator.call(
      InitProducerId,
      { transactionalId: this.#transactionalId, ...this.#identity, transactionTimeoutMs },
      { expected: epochErrors },
    );
    this.isFenced = outcome !== 'NONE';
    this.#identity = { producerId: response.producerId, producerEpoch: response.producerEpoch };
    this.#sequences.clear();
  }

  /** Writes records to one partition, without a transaction. */
  async send(records: readonly SentRecord[]): Promise<void> {
    const calls = records.map((record) => this.#history.sends(this.#process, record, 'all'));
    const offsets: number[] = [];
    await this.#produce(records, offsets);
    for (const [index, offset] of offsets.entries()) calls[index]?.ok(offset);
  }

  /**
   * Runs a transaction, with one list of records per partition. Resolves with true if it is known to have committed.
   * `onCommitting` is called before the offsets are sent, and its result once they are accepted.
   */
  async transact(
    partitions: readonly (readonly SentRecord[])[],
    commit?: { readonly request: OffsetCommit; readonly onCommitting: () => () => void },
  ): Promise<boolean> {
    const { random, world } = this.#client;
    const call = this.#history.transacts(this.#process, partitions.flat());
    const offsets: number[] = [];
    let outcome: Outcome = 'NONE';
    for (const records of partitions) {
      if (outcome === 'NONE') outcome = await this.#addPartition(records[0] as SentRecord);
      if (outcome === 'NONE') outcome = await this.#produceInTransaction(records, offsets);
    }
    if (outcome === 'NONE' && commit !== undefined) outcome = await this.#step(AddOffsetsToTxn, { groupId });
    if (outcome === 'NONE' && commit !== undefined) {
      const onAccepted = commit.onCommitting();
      outcome = await this.#step(TxnOffsetCommit, commit.request, {
        codeOf: ({ topics }) => topics[0]?.partitions.find(({ errorCode }) => errorCode !== 0)?.errorCode,
        expected: [...epochErrors, ...memberErrors],
      });
      if (outcome === 'NONE') {
        onAccepted();
        await this.#maybePause();
      }
    }
    const committed = outcome === 'NONE' && random.next() >= abortRate;
    if (!epochErrors.includes(outcome)) outcome = await this.#step(EndTxn, { committed });
    if (!committed) call.failed(undefined);
    else if (outcome === 'NONE') call.ok(offsets);
    // An earlier attempt may have committed it.
    else call.failed(new DomainError('PRODUCER_FENCED', outcome, { outcomeUnknown: true }));
    if (outcome === 'NONE') return committed;
    world.counts.add('kafka: epochs renewed');
    await this.init();
    return false;
  }

  close(): void {
    this.#data.close();
    this.#coordinator.close();
  }

  /** The pause also stops the member's heartbeats, so it loses its partitions while its transaction is open. */
  async #maybePause(): Promise<void> {
    const { world, process, random, isCalm } = this.#client;
    const rate = world.seed.kafkaClients?.commitPauseRate;
    if (rate === undefined || isCalm() || random.next() >= rate) return;
    world.counts.add('kafka: members paused before EndTxn');
    process.pause();
    await world.scheduler.time.pass(2 * world.seed.groupSessionMs);
    process.resume();
  }

  /** If the epoch is refused, asks the coordinator whether that was right. */
  async #produceInTransaction(records: readonly SentRecord[], offsets: number[]): Promise<Outcome> {
    const outcome = await this.#produce(records, offsets);
    if (outcome !== 'NONE' && (await this.#addPartition(records[0] as SentRecord)) === 'NONE') {
      const { world, process } = this.#client;
      world.fail('safety', 'a valid epoch is not refused', `${process.name}: Produce returned ${outcome}`);
    }
    return outcome;
  }

  #addPartition({ topic, partition }: SentRecord): Promise<Outcome> {
    const request = {
      v3AndBelowTransactionalId: this.#transactionalId ?? '',
      v3AndBelowProducerId: this.#identity.producerId,
      v3AndBelowProducerEpoch: this.#identity.producerEpoch,
      v3AndBelowTopics: [{ name: topic, partitions: [partition] }],
    };
    return this.#step(AddPartitionsToTxn, request, {
      codeOf: (response) => response.resultsByTopicV3AndBelow[0]?.resultsByPartition[0]?.partitionErrorCode,
    });
  }

  /** Sends a request of the transaction to its coordinator. */
  async #step<Request, Response>(
    api: Api<Request, Response>,
    fields: Init<Request>,
    options?: CallOptions<Response>,
  ): Promise<Outcome> {
    const { random, isCalm, stallRate, world } = this.#client;
    if (!isCalm() && random.next() < stallRate)
      await sleep(this.#client, random.next() * 2 * world.seed.groupSessionMs);
    const request = { transactionalId: this.#transactionalId, ...this.#identity, ...fields };
    return (await this.#coordinator.call(api, request, { expected: epochErrors, ...options })).outcome;
  }

  /**
   * Pipelines the records in several batches, and appends their offsets. After a failure, all later batches are retried
   * too.
   */
  async #produce(records: readonly SentRecord[], offsets: number[]): Promise<Outcome> {
    const batchSize = Math.max(2, Math.ceil(records.length / inFlightMax));
    const pending = chunksOf(records, batchSize).map((batch) => ({ batch, request: this.#requestOf(batch) }));
    for (;;) {
      const attempts = [];
      for (const { request } of pending) {
        attempts.push(
          this.#data.attempt(Produce, request, {
            codeOf: ({ responses }) => responses[0]?.partitionResponses[0]?.errorCode,
          }),
        );
        // As in Kafka's clients, a new connection starts with the oldest batch.
        if (!this.#data.isOpen) break;
      }
      const results = await Promise.all(attempts);
      for (const { outcome, response } of results) {
        if (outcome !== 'NONE') break;
        const baseOffset = Number(response?.responses[0]?.partitionResponses[0]?.baseOffset);
        offsets.push(...(pending.shift()?.batch ?? []).map((_, index) => baseOffset + index));
      }
      const outcome = results.find((result) => result.outcome !== 'NONE')?.outcome ?? 'NONE';
      const expected = this.#transactionalId === null ? [] : epochErrors;
      if (!(await this.#data.shouldRetry(Produce, outcome, expected))) return outcome;
    }
  }

  #requestOf(batch: readonly SentRecord[]) {
    const place = batch[0] as SentRecord;
    const baseSequence = this.#sequences.get(partitionName(place)) ?? 0;
    this.#sequences.set(partitionName(place), baseSequence + batch.length);
    const timestampMs = Math.floor(this.#client.process.clock.wallMs());
    const records = kafkaBatch(
      batch.map(({ key, value, isTombstone }) =>
        isTombstone
          ? { key, timestampMs, value: null, headers: [[tombstoneHeader, Buffer.from(value)] as const] }
          : { key, timestampMs, value: `${value} ${padding}` },
      ),
      { ...this.#identity, baseSequence, isTransactional: this.#transactionalId !== null },
    );
    const topicData = [{ name: place.topic, partitionData: [{ index: place.partition, records }] }];
    return { transactionalId: this.#transactionalId, acks: -1, timeoutMs: 2_000, topicData };
  }
}
