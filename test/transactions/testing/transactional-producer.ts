/** A transactional producer as a small client of the contract writes it: it names its next epoch, counts its sequences, and repeats what may be repeated. */

import { setTimeout as delay } from 'node:timers/promises';
import { type Client, createClient, type Transport } from '@connectrpc/connect';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { type ProduceResponse, ProducerService } from '@fleetmq/gen/client/producer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { DomainError, errorName, isDomainError } from '@fleetmq/shared';
import { withInlineErrors } from '@fleetmq/shared/testing/inline-errors';

const encoder = new TextEncoder();

/** How long a call is repeated. */
const patienceMs = 60_000;

export class TransactionalProducer {
  readonly #producer: Client<typeof ProducerService>;
  readonly #consumer: Client<typeof ConsumerService>;
  readonly transactionalId: string;
  readonly #sequences = new Map<string, number>();
  producerId = 0n;
  producerEpoch = 0;

  constructor(transport: Transport, transactionalId: string) {
    this.#producer = createClient(ProducerService, withInlineErrors(transport));
    this.#consumer = createClient(ConsumerService, withInlineErrors(transport));
    this.transactionalId = transactionalId;
  }

  get identity() {
    const { transactionalId, producerId, producerEpoch } = this;
    return { transactionalId, producerId, producerEpoch };
  }

  async init(timeoutMs = 30_000): Promise<this> {
    const { transactionalId } = this;
    const timeout = { seconds: BigInt(Math.floor(timeoutMs / 1_000)), nanos: (timeoutMs % 1_000) * 1_000_000 };
    this.#begin(await repeated(() => this.#producer.initTransaction({ transactionalId, timeout })));
    return this;
  }

  /** Offset of the record. */
  async send(topic: string, partition: number, value: string): Promise<number> {
    const place = `${topic}-${partition}`;
    const baseSequence = this.#sequences.get(place) ?? 0;
    const { offset } = await repeated(async () =>
      checked(
        await this.#producer.produce({
          ...this.identity,
          topicPartition: { topic, partition },
          records: [{ value: encoder.encode(value) }],
          baseSequence,
          transactional: true,
          acks: AcknowledgmentLevel.ACK_ALL,
        }),
      ),
    );
    this.#sequences.set(place, baseSequence + 1);
    return Number(offset);
  }

  async commitOffset(groupId: string, topic: string, partition: number, offset: number): Promise<void> {
    const offsets = [{ topicPartition: { topic, partition }, offset: BigInt(offset) }];
    const answer = await repeated(() => this.#consumer.commitOffsets({ ...this.identity, groupId, offsets }));
    const [result] = answer.offsets;
    if (result?.errorCode !== ErrorCode.OK) throw new Error(result?.errorMessage);
  }

  async commit(): Promise<void> {
    this.#begin(await repeated(() => this.#producer.commitTransaction(this.identity)));
  }

  async abort(): Promise<void> {
    this.#begin(await repeated(() => this.#producer.abortTransaction(this.identity)));
  }

  #begin({ producerId, producerEpoch }: { readonly producerId: bigint; readonly producerEpoch: number }): void {
    this.producerId = producerId;
    this.producerEpoch = producerEpoch;
    this.#sequences.clear();
  }
}

/** Errors in the body become errors. */
function checked(answer: ProduceResponse): ProduceResponse {
  if (answer.errorCode === ErrorCode.OK) return answer;
  throw new DomainError(errorName(answer.errorCode), answer.errorMessage, { retriable: answer.retriable });
}

async function repeated<Answer>(call: () => Promise<Answer>): Promise<Answer> {
  const endMs = performance.now() + patienceMs;
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!isDomainError(error) || !error.retriable || performance.now() > endMs) throw error;
      await delay(20);
    }
  }
}
