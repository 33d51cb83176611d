/**
 * The transaction calls between brokers. A broker calls itself directly instead of over the network, because every
 * round trip adds to the producer's latency.
 */
import type {
  EnlistedPartition,
  EnlistRequest,
  NamingCaller,
  TransactionCaller,
  TransactionEnd,
} from '@fleetmq/coordinator';
import { TransactionService } from '@fleetmq/gen/broker/transaction';
import { apiVersion } from '@fleetmq/metadata';
import type { BrokerId, ErrorName } from '@fleetmq/shared';
import { assertOk } from '../assert-ok.ts';
import type { BrokerCalls } from '../cluster/broker-calls.ts';

/** The outcome that is sent to a broker for all of its enlisted partitions and groups. */
export interface EndedTransaction extends TransactionEnd {
  readonly coordinatorPartition: number;
  readonly coordinatorEpoch: number;
  /** See `RecordBatch.continued_epochs`. */
  readonly continuedEpochs: number;
  readonly partitions: readonly EnlistedPartition[];
  readonly groups: readonly string[];
}

/** The local handlers of the same calls. */
interface LocalPeer {
  readonly transactions: {
    enlist(request: EnlistRequest): Promise<void>;
    findNamed(ids: readonly string[], caller: NamingCaller): Promise<TransactionCaller | undefined>;
  };
  readonly participants: { end(ended: EndedTransaction): Promise<readonly (ErrorName | 'OK')[]> };
}

export interface TransactionPeersOptions {
  readonly localId: number;
  readonly brokers: Pick<BrokerCalls, 'call'>;
  readonly local: () => LocalPeer;
}

const enlistTimeoutMs = 5_000;
const endTimeoutMs = 10_000;

export class TransactionPeers {
  readonly #options: TransactionPeersOptions;

  constructor(options: TransactionPeersOptions) {
    this.#options = options;
  }

  /** Rejects with the coordinator's errors and those of `BrokerCalls.call`. */
  async enlist(brokerId: BrokerId, request: EnlistRequest): Promise<void> {
    const { localId, brokers, local } = this.#options;
    if (brokerId === localId) return await local().transactions.enlist(request);
    const { partitions, groups, ...caller } = request;
    const message = { version: apiVersion, ...caller, partitions: [...partitions], groups: [...groups] };
    assertOk(await brokers.call(brokerId, TransactionService.method.enlistInTransaction, message, enlistTimeoutMs));
  }

  /** See `Transactions.findNamed`. Rejects like `enlist`. */
  async findNamed(
    brokerId: BrokerId,
    transactionalIds: string[],
    caller: NamingCaller,
  ): Promise<TransactionCaller | undefined> {
    const { localId, brokers, local } = this.#options;
    if (brokerId === localId) return await local().transactions.findNamed(transactionalIds, caller);
    const message = { version: apiVersion, transactionalIds, ...caller };
    const response = await brokers.call(
      brokerId,
      TransactionService.method.findNamedTransaction,
      message,
      enlistTimeoutMs,
    );
    assertOk(response);
    const { transactionalId, producerId, producerEpoch } = response;
    return transactionalId === '' ? undefined : { transactionalId, producerId, producerEpoch };
  }

  /**
   * Returns whether the outcome was applied, first for each partition and then for each group. Rejects like `enlist`.
   */
  async end(brokerId: BrokerId, ended: EndedTransaction): Promise<readonly boolean[]> {
    const { localId, brokers, local } = this.#options;
    if (brokerId === localId) return (await local().participants.end(ended)).map((code) => code === 'OK');
    const { isCommitted: committed, partitions, groups, ...head } = ended;
    const message = { version: apiVersion, ...head, committed, partitions: [...partitions], groups: [...groups] };
    const answer = await brokers.call(brokerId, TransactionService.method.endTransaction, message, endTimeoutMs);
    assertOk(answer);
    return answer.results.map((code) => code === 0);
  }
}
