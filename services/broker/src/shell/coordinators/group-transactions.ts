/**
 * Handles transactional offset commits at the group coordinator. The group is enlisted with the transaction coordinator
 * before the offsets are staged. If the transaction ends during that call, the offsets must not be staged, because
 * nothing would ever resolve them. If this broker loses its leadership meanwhile, it may miss the end, but then it
 * cannot store the offsets either.
 */
import type { OffsetAnswer, TransactionCaller, TransactionEnd } from '@fleetmq/coordinator';
import { DomainError } from '@fleetmq/shared';
import type { Enlister } from './enlister.ts';
import type { Groups } from './groups.ts';

interface OpenCommit {
  readonly groupId: string;
  readonly producerId: bigint;
  readonly producerEpoch: number;
  isOver: boolean;
}

export class GroupTransactions {
  readonly #groups: Pick<Groups, 'hostOf'>;
  readonly #enlister: Pick<Enlister, 'enlist'>;
  /** The commits that are waiting for their transaction coordinator. */
  readonly #open = new Set<OpenCommit>();

  constructor(groups: Pick<Groups, 'hostOf'>, enlister: Pick<Enlister, 'enlist'>) {
    this.#groups = groups;
    this.#enlister = enlister;
  }

  /**
   * Enlists the group and then runs `commit`, which must make its decision synchronously, so that the transaction cannot
   * end between the check and the commit. Can also reject with the errors of `Enlister.enlist`.
   */
  async enlisted(
    { groupId, transactionalId, producerId, producerEpoch }: TransactionCaller & { readonly groupId: string },
    commit: () => Promise<OffsetAnswer[]>,
  ): Promise<OffsetAnswer[]> {
    const open: OpenCommit = { groupId, producerId, producerEpoch, isOver: false };
    this.#open.add(open);
    try {
      await this.#enlister.enlist({ transactionalId, producerId, producerEpoch }, { groups: [groupId] });
      if (open.isOver) {
        const text = `the transaction of ${transactionalId} in epoch ${producerEpoch} has already ended`;
        throw new DomainError('PRODUCER_FENCED', text);
      }
      return await commit();
    } finally {
      this.#open.delete(open);
    }
  }

  /** Resolves once the transaction's offsets are permanently committed or discarded. */
  async end(groupId: string, end: TransactionEnd): Promise<void> {
    const host = await this.#groups.hostOf(groupId, 'internal');
    for (const open of this.#open) {
      const isMeant = open.groupId === groupId && open.producerId === end.producerId;
      if (isMeant && open.producerEpoch < end.nextEpoch) open.isOver = true;
    }
    // A deposed coordinator may have no staged offsets, and would report success while its successor still has them.
    await host.callForCertain((coordinator) => coordinator.endTransaction(groupId, end));
  }
}
