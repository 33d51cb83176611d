/** Copies a topic exactly once, with one transaction for each response. A record keeps its value and its partition's number. */
import type { ProduceRequest } from '@fleetmq/gen/client/producer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { chunksOf } from '@fleetmq/shared';
import type { StubRecord, Write } from './history.ts';
import { commit, type Member, type MemberOptions, runMember, type TransactionIdentity } from './member.ts';
import { asStubError, type StubError, type Stubs } from './stubs.ts';
import { Requests, sendAll, type WriteStyle } from './writes.ts';

export interface TransformerOptions extends MemberOptions {
  readonly output: string;
  readonly transactionalId: string;
  /** Returns a text that no earlier call or process has returned. */
  readonly newId: () => string;
  /** How long a transaction may stay open. */
  readonly timeoutSeconds?: number | undefined;
  /** A transaction's records for one partition are split into at most this many writes. */
  readonly writesMax: number;
  /** Returns the style of the next transaction. */
  readonly nextStyle: () => WriteStyle;
}

type Producer = Omit<TransactionIdentity, 'transactionalId'>;

const utf8 = new TextEncoder();

export class Transformer {
  readonly #stubs: Stubs;
  readonly #options: TransformerOptions;
  #identity: TransactionIdentity;
  #clientId = '';

  constructor(stubs: Stubs, options: TransformerOptions) {
    this.#stubs = stubs;
    this.#options = options;
    this.#identity = { transactionalId: options.transactionalId, producerId: 0n, producerEpoch: 0 };
  }

  /** Resolves when the member has left. Rejects with PRODUCER_FENCED if another process has taken the transactional ID. */
  async run(): Promise<void> {
    await this.#init({ incarnationId: this.#options.newId() });
    await runMember(this.#stubs, this.#options, async (records, member) => {
      const style = this.#options.nextStyle();
      try {
        await this.#transform(records, member, style);
        return true;
      } catch (thrown) {
        await this.#recover(asStubError(thrown), style);
        return false;
      }
    });
  }

  async #transform(records: readonly StubRecord[], member: Member, style: WriteStyle): Promise<void> {
    const stubs = this.#stubs;
    const writes = this.#writesOf(records);
    const committed = stubs.history.transforms(writes);
    const requests = new Requests(style.identity);
    const joined = writes.map((write) => this.#join(requests.next(write), style));
    const offsets = await sendAll(stubs, joined, style);
    await commit(stubs, member, records, this.#identity);
    this.#continueAs(await stubs.call((options) => stubs.producer.commitTransaction(this.#identity, options)));
    committed(offsets);
  }

  #writesOf(records: readonly StubRecord[]): Write[] {
    const { output, writesMax } = this.#options;
    return [...Map.groupBy(records, ({ partition }) => partition)].flatMap(([partition, own]) => {
      const values = own.map(({ value }) => value);
      const chunks = chunksOf(values, Math.ceil(values.length / writesMax));
      return Array.from(chunks, (chunk) => ({ topic: output, partition, values: chunk }));
    });
  }

  #join(request: ProduceRequest, { joinsBy }: WriteStyle): ProduceRequest {
    if (joinsBy === 'request') return { ...request, ...this.#identity, transactional: true };
    const { transactionalId, ...producer } = this.#identity;
    const records = request.records.map((record) => ({ ...record, transactionalId: utf8.encode(transactionalId) }));
    if (joinsBy === 'producer-id') return { ...request, ...producer, records };
    return { ...request, clientId: this.#clientId, records };
  }

  async #recover(error: StubError, { joinsBy }: WriteStyle): Promise<void> {
    const stubs = this.#stubs;
    if (error.code === ErrorCode.PRODUCER_FENCED) throw error;
    if (error.code === ErrorCode.UNKNOWN_PRODUCER) return await this.#init({ incarnationId: this.#options.newId() });
    // The write has no epoch and may still arrive, so only a new client ID keeps it out of the next transaction.
    if (error.isTransient && joinsBy === 'client-id') return await this.#init(this.#identity);
    this.#continueAs(await stubs.call((options) => stubs.producer.abortTransaction(this.#identity, options)));
  }

  /** Aborts any open transaction, and takes a new client ID. */
  async #init(caller: Producer | { readonly incarnationId: string }): Promise<void> {
    const stubs = this.#stubs;
    const { transactionalId, timeoutSeconds, newId } = this.#options;
    this.#clientId = newId();
    const request = {
      ...caller,
      transactionalId,
      clientId: this.#clientId,
      ...(timeoutSeconds !== undefined && { timeout: { seconds: BigInt(timeoutSeconds) } }),
    };
    this.#continueAs(await stubs.call((options) => stubs.producer.initTransaction(request, options)));
  }

  #continueAs({ producerId, producerEpoch }: Producer): void {
    this.#identity = { ...this.#identity, producerId, producerEpoch };
  }
}
