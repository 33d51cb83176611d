/**
 * Lets commits follow a seek to before the committed offset. An offset cannot decrease within one assignment of a
 * partition (KIP-1251), so the member releases the partition and takes it again in a single heartbeat.
 *
 * Invariants: the application holds no record of the partition from before that heartbeat until its response, because
 * the group may just have planned the partition for another member. Earlier records are committed under the old
 * assignment, or rejected.
 */
import { DomainError } from '@fleetmq/shared';
import type { CallBounds } from '../../options/call-bounds.ts';
import type { ClientPorts } from '../../rpc/ports.ts';
import { withDeadline } from '../../rpc/retry.ts';
import type { PartitionProgress } from '../progress.ts';
import type { RecordReader } from '../reader.ts';
import { type HeldPartition, nameOf } from './commits.ts';
import type { GroupMember } from './group-member.ts';
import type { TransactedPosition } from './transacted.ts';

export interface RewindsDeps {
  readonly member: Pick<GroupMember, 'renew'>;
  readonly held: Map<string, HeldPartition>;
  readonly reader: Pick<RecordReader<unknown, unknown>, 'holdBack' | 'letOn'>;
  readonly transacted: Pick<TransactedPosition, 'ended'>;
  readonly ports: Pick<ClientPorts, 'timers'>;
}

export class Rewinds {
  readonly #deps: RewindsDeps;
  readonly #running = new Map<PartitionProgress, Promise<void>>();

  constructor(deps: RewindsDeps) {
    this.#deps = deps;
  }

  /** Called after a seek. Renews the partition if the seek went back before a commit. */
  note(progress: PartitionProgress): void {
    const entry = this.#deps.held.get(nameOf(progress));
    if (entry?.progress !== progress || entry.isLeaving || this.#running.has(progress)) return;
    if (progress.position >= Math.max(entry.committed, entry.named)) return;
    this.#deps.reader.holdBack(progress);
    this.#running.set(progress, this.#renew(entry, progress));
  }

  /** Resolves when commits can proceed. Throws INVALID_REQUEST if the application still holds rewound records. */
  async settled(bounds: CallBounds): Promise<void> {
    for (const progress of this.#running.keys()) {
      if (progress.isFree) continue;
      const text = `${nameOf(progress)} was rewound while its records are still in hand: request the next record or batch, then commit`;
      throw new DomainError('INVALID_REQUEST', text);
    }
    if (this.#running.size === 0) return;
    await withDeadline(Promise.all(this.#running.values()), 'the group', this.#deps.ports.timers, bounds);
  }

  /** Never rejects. */
  async #renew(entry: HeldPartition, progress: PartitionProgress): Promise<void> {
    const { member, held, reader, transacted } = this.#deps;
    const name = nameOf(entry.ref);
    const isHeld = (): boolean => held.get(name) === entry && !entry.isLeaving;
    await progress.free();
    await transacted.ended();
    if (isHeld()) await member.renew(entry.ref);
    // The entry is replaced, so that commits still in flight do not affect the new assignment.
    const begin = Math.min(entry.begin, progress.position);
    if (isHeld()) held.set(name, { ...entry, begin, committed: -1, named: -1, isRefused: false });
    this.#running.delete(progress);
    reader.letOn(progress);
  }
}
