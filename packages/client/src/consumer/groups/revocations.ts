/**
 * Releases the partitions that the group has revoked. Delivery stops at once. A partition is released when the
 * application has finished its records, any open transaction has ended, the `rebalance` listeners have returned, and
 * the commit is done.
 *
 * If the application takes longer than `rebalanceTimeoutMs`, the member abandons that work and releases the partition
 * anyway. Otherwise the coordinator would evict it, its rejoin would start another rebalance, and that would evict the
 * next slow member.
 */
import { DomainError, type Timer, type Timers } from '@fleetmq/shared';
import type { PartitionRef } from '../../rpc/offsets.ts';
import type { RecordReader } from '../reader.ts';
import { type GroupCommits, type HeldPartition, nameOf } from './commits.ts';
import type { GroupPositions } from './positions.ts';
import type { TransactedPosition } from './transacted.ts';

export interface RevocationDeps {
  readonly timeoutMs: number;
  readonly timers: Timers;
  readonly reader: Pick<RecordReader<unknown, unknown>, 'remove' | 'bounds'>;
  readonly places: Pick<GroupPositions, 'isSettled'>;
  readonly commits: Pick<GroupCommits, 'noteLost'>;
  readonly transacted: Pick<TransactedPosition, 'ended' | 'isCommitting'>;
  isHeld(entry: HeldPartition): boolean;
  /** Whether the latest assignment includes the partition. */
  isAssigned(ref: PartitionRef): boolean;
  /** Resolves when the `rebalance` listeners have returned. */
  announce(revoked: readonly PartitionRef[]): Promise<void>;
  commit(entries: readonly HeldPartition[]): Promise<void>;
  /** `overdue` is present if the application had not finished. */
  release(entries: readonly HeldPartition[], overdue?: DomainError): void;
  onFailed(error: unknown): void;
}

export class Revocations {
  readonly #deps: RevocationDeps;
  /** The revoked partitions that still wait for the application. */
  readonly #waiting = new Set<HeldPartition>();
  readonly #deadlines = new Map<readonly HeldPartition[], Timer>();

  constructor(deps: RevocationDeps) {
    this.#deps = deps;
  }

  /** Idle partitions are released together. Each busy one is released as soon as its own work ends. */
  revoke(entries: readonly HeldPartition[]): void {
    if (entries.length === 0) return;
    for (const entry of entries) {
      entry.isLeaving = true;
      this.#waiting.add(entry);
    }
    this.#deps.reader.remove(entries.flatMap(({ progress }) => progress ?? []));
    const isFree = ({ progress }: HeldPartition): boolean => progress?.isFree === true;
    const busy = entries.filter((entry) => !isFree(entry)).map((entry) => [entry]);
    const releases = [entries.filter(isFree), ...busy].map((group) => this.#release(group).catch(this.#deps.onFailed));
    this.#setDeadline(entries);
    void Promise.all(releases).then(() => this.#clearDeadline(entries));
  }

  /** Stops releasing partitions. The member is about to commit and leave. */
  close(): void {
    this.#waiting.clear();
    for (const entries of this.#deadlines.keys()) this.#clearDeadline(entries);
  }

  async #release(entries: readonly HeldPartition[]): Promise<void> {
    const { places, reader, transacted } = this.#deps;
    const read = new Set(entries.filter(({ progress }) => progress !== undefined));
    for (const { ref, placed, progress } of entries) {
      if (progress === undefined && (await places.isSettled(ref, reader.bounds()))) continue;
      await placed;
      await progress?.free();
    }
    await transacted.ended();
    const revoked = this.#stillWaiting(entries).filter((entry) => read.has(entry));
    if (revoked.length > 0) await this.#deps.announce(revoked.map(({ ref }) => ref));
    const finished = this.#stillWaiting(entries);
    for (const entry of entries) this.#waiting.delete(entry);
    await this.#deps.commit(finished);
    this.#deps.release(finished);
  }

  #setDeadline(entries: readonly HeldPartition[]): void {
    const timer = this.#deps.timers.after(this.#deps.timeoutMs, () => {
      this.#deadlines.delete(entries);
      // A partition that was assigned back has no deadline at the coordinator, but it may be revoked again.
      const overdue = this.#stillWaiting(entries).filter(
        ({ ref, progress }) => progress !== undefined && !this.#deps.isAssigned(ref),
      );
      if (overdue.length > 0) this.#abandon(overdue).catch(this.#deps.onFailed);
      if (this.#stillWaiting(entries).length > 0) this.#setDeadline(entries);
    });
    this.#deadlines.set(entries, timer);
  }

  #clearDeadline(entries: readonly HeldPartition[]): void {
    this.#deadlines.get(entries)?.cancel();
    this.#deadlines.delete(entries);
  }

  async #abandon(entries: readonly HeldPartition[]): Promise<void> {
    const { commits, transacted, timeoutMs } = this.#deps;
    const names = entries.map(({ ref }) => nameOf(ref)).join(', ');
    const text = `processing did not finish within rebalanceTimeoutMs (${timeoutMs} ms) after the group revoked ${names}`;
    const error = new DomainError('TIMEOUT', text, { outcomeUnknown: false });
    commits.noteLost(entries, error);
    for (const entry of entries) {
      this.#waiting.delete(entry);
      entry.progress?.abandon(error);
    }
    await this.#deps.commit(entries);
    // A transaction that has sent these offsets may still commit them. One that has not will fail after the release.
    while (transacted.isCommitting) await transacted.ended();
    this.#deps.release(entries, error);
  }

  #stillWaiting(entries: readonly HeldPartition[]): HeldPartition[] {
    return entries.filter((entry) => this.#waiting.has(entry) && this.#deps.isHeld(entry));
  }
}
