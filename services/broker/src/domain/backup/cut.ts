/**
 * Chooses the offset at which a restore ends each log, called its cut, so that no transaction is only partly visible.
 *
 * Each log starts with a tentative cut, which comes from the requested time or from a backup round's first reading of
 * the high watermarks. A transaction counts as committed if any log shows its commit before the cut. Every cut then
 * moves past that transaction's writes, which may bring further commits inside a cut. For example, if partition A has
 * the commit marker of transaction T before its cut at offset 10, and T wrote offset 12 of partition B, then B's cut
 * moves to 13, just past that write.
 *
 * Those writes are always in the backup, because they all precede the commit (see `round.ts`). The restore commits
 * these transactions in the partitions where they are still open, and aborts all other open transactions.
 */

interface Log {
  cutOffset: number;
  /**
   * The commits after the tentative cut, in log order. `next` is the index of the first one that the cut has not
   * passed.
   */
  readonly commits: { readonly transaction: string; readonly endOffset: number }[];
  next: number;
}

/**
 * Returns a key that identifies a transaction. It is unique because every transaction has its own producer epoch (P16
 * in docs/internals/invariants.md).
 */
export function transactionId(producerId: bigint, producerEpoch: number): string {
  return `${producerId}/${producerEpoch}`;
}

export class Cut {
  readonly committed: Set<string> = new Set();
  readonly #logs = new Map<string, Log>();
  /** The writes after the tentative cuts: by transaction and then by log, the end offset of the last write. */
  readonly #writes = new Map<string, Map<Log, number>>();

  /**
   * Sets a log's tentative cut. The caller may lower it later, but not below a write or commit that it has already
   * reported.
   */
  set(key: string, cutOffset: number): void {
    this.#logOf(key).cutOffset = cutOffset;
  }

  /**
   * Moves a log's tentative cut forward again, past every write and commit of that log that has been reported. The caller
   * may then lower it as before.
   */
  raise(key: string, cutOffset: number): void {
    const log = this.#logOf(key);
    for (const writes of this.#writes.values()) writes.delete(log);
    this.#extend(log, cutOffset);
  }

  offsetOf(key: string): number {
    return this.#logOf(key).cutOffset;
  }

  /**
   * Reports a transactional write. The caller must report the writes and commits of each log in the order of their
   * offsets.
   */
  onWrite(key: string, transaction: string, endOffset: number): void {
    const log = this.#logOf(key);
    if (endOffset <= log.cutOffset) return;
    this.#writes.set(transaction, (this.#writes.get(transaction) ?? new Map<Log, number>()).set(log, endOffset));
  }

  onCommit(key: string, transaction: string, endOffset: number): void {
    const log = this.#logOf(key);
    if (endOffset <= log.cutOffset) this.committed.add(transaction);
    else log.commits.push({ transaction, endOffset });
  }

  /**
   * Moves the cuts to their final offsets, after all writes and commits have been reported. Returns how many committed
   * transactions had writes after a tentative cut.
   */
  close(): number {
    let completed = 0;
    // `#extend` can add transactions to the set, and this loop then visits them too.
    for (const transaction of this.committed) {
      const writes = [...(this.#writes.get(transaction) ?? [])];
      if (writes.length > 0) completed++;
      for (const [log, endOffset] of writes) this.#extend(log, endOffset);
    }
    return completed;
  }

  #extend(log: Log, endOffset: number): void {
    log.cutOffset = Math.max(log.cutOffset, endOffset);
    for (
      let commit = log.commits[log.next];
      commit && commit.endOffset <= endOffset;
      commit = log.commits[++log.next]
    ) {
      this.committed.add(commit.transaction);
    }
  }

  #logOf(key: string): Log {
    const log = this.#logs.get(key) ?? { cutOffset: 0, commits: [], next: 0 };
    this.#logs.set(key, log);
    return log;
  }
}
