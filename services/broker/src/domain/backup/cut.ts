/**
 * Chooses where a restore ends each log, so that no transaction is half visible.
 *
 * Each log starts with a tentative cut, by time or by a round's first reading. A transaction counts as committed if
 * anything before a cut shows its commit, and every cut then moves past that transaction's writes, which may uncover more
 * commits. A transaction's writes all precede its commit, so they are in the backup (`round.ts`). The restore commits
 * those transactions wherever they are still open, and aborts all others.
 */

interface Log {
  cutOffset: number;
  /** The commits after the cut, in order. `next` is the first that the cut has not passed. */
  readonly commits: { readonly transaction: string; readonly endOffset: number }[];
  next: number;
}

/** Every transaction has its own producer epoch (P16). */
export function transactionId(producerId: bigint, producerEpoch: number): string {
  return `${producerId}/${producerEpoch}`;
}

export class Cut {
  readonly committed: Set<string> = new Set();
  readonly #logs = new Map<string, Log>();
  /** For each transaction, where its writes after the cuts end. */
  readonly #writes = new Map<string, Map<Log, number>>();

  /** Sets a log's tentative cut. It may be lowered later, but not below an event that was already reported. */
  set(key: string, cutOffset: number): void {
    this.#logOf(key).cutOffset = cutOffset;
  }

  offsetOf(key: string): number {
    return this.#logOf(key).cutOffset;
  }

  /** A log's writes and commits must be reported in order. */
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

  /** Moves the cuts once everything has been reported. Returns the number of transactions that moved one. */
  close(): number {
    let completed = 0;
    // The iteration also visits the transactions that it adds.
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
