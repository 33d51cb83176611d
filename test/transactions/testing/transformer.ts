/**
 * Consume, transform, produce by members of a group: reads `in`, writes each value to the same partition of `out`, in one transaction for each
 * batch. As a program, for tests that kill it: `node transformer.ts URL TRANSACTIONAL_ID`; SIGTERM ends it as a program should end.
 */
import { type Client, codec, type GroupConsumer } from '@fleetmq/client';
import { connect } from '@fleetmq/client/node';
import { type ErrorName, isDomainError } from '@fleetmq/shared';

/** After these the records of the transaction come again. */
const passing: ReadonlySet<ErrorName> = new Set(['STALE_EPOCH', 'TRANSACTION_ABORTED', 'OUT_OF_ORDER_SEQUENCE']);

export class Transformer implements AsyncDisposable {
  readonly consumer: GroupConsumer<Uint8Array, string>;
  readonly #client: Client;
  readonly #transactionalId: string;
  transactions = 0;
  readonly failures: ErrorName[] = [];
  /** Runs in each transaction, when everything has been sent. */
  onSent: () => Promise<void> | void = () => undefined;

  constructor(client: Client, transactionalId: string, signal?: AbortSignal) {
    this.#client = client;
    this.#transactionalId = transactionalId;
    this.consumer = client.consumer({
      group: 'transformers',
      topic: 'in',
      from: 'earliest',
      commit: 'manual',
      value: codec.string,
      ...(signal && { signal }),
    });
  }

  async run(): Promise<void> {
    const { consumer } = this;
    const options = { transactionalId: this.#transactionalId, transactionTimeoutMs: 3000 };
    await using producer = this.#client.transactionalProducer(options);
    for await (const { records, partition } of consumer.batches()) {
      try {
        await producer.transaction(
          async (transaction) => {
            for (const { value } of records) void transaction.send('out', value, { partition });
            await this.onSent();
          },
          { consumer },
        );
        this.transactions++;
      } catch (error) {
        if (!isDomainError(error) || !passing.has(error.code)) throw error;
        this.failures.push(error.code);
      }
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.consumer.close();
  }
}

if (import.meta.main) {
  const [url, transactionalId] = process.argv.slice(2) as [string, string];
  const stop = new AbortController();
  process.once('SIGTERM', () => stop.abort());
  await using client = await connect({ url });
  try {
    await new Transformer(client, transactionalId, stop.signal).run();
  } catch (error) {
    if (!stop.signal.aborted) throw error;
  }
}
