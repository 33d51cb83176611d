/**
 * Handles transactional offset commits at the group coordinator. The group is enlisted with the transaction coordinator
 * before the offsets are staged. If the transaction ends during that call, the offsets must not be staged, because
 * nothing would ever resolve them. If this broker loses its leadership meanwhile, it may miss the end, but then it
 * cannot store the offsets either.
 */
import type { CommitRequest, GroupCoordinator, GroupRecord, OffsetAnswer, TransactionEnd } from '@fleetmq/coordinator';
import { DomainError } from '@fleetmq/shared';
import type { CoordinatorHost } from './coordinator-host.ts';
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

  /** Like `GroupCoordinator.commit`, but can also reject with the errors of `Enlister.enlist`. */
  async commit(
    host: CoordinatorHost<GroupCoordinator, GroupRecord>,
    transactionalId: string,
    request: CommitRequest & { readonly transaction: NonNullable<CommitRequest['transaction']> },
  ): Promise<OffsetAnswer[]> {
    const { groupId, transaction } = request;
    const open: OpenCommit = { groupId, ...transaction, isOver: false };
    this.#open.add(open);
    try {
      await this.#enlister.enlist({ transactionalId, ...transaction }, { groups: [groupId] });
      if (open.isOver) {
        const text = `the transaction of ${transactionalId} in epoch ${transaction.producerEpoch} has already ended`;
        throw new DomainError('PRODUCER_FENCED', text);
      }
      // The decision is made synchronously, so the transaction cannot end between the check and the commit.
      return await host.call((coordinator, moment) => coordinator.commit(request, moment));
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
