/**
 * Shares `kafka.buffer-bytes` among the connections. While it or the process's memory budget is full, large requests wait to be read.
 *
 * Invariant: a connection that waits for anything else, such as its client, a rebalance or a slow partition, holds up the
 * others for at most two calls of `relieve`. Its bytes then move to a reserve of the same size, and if that overflows,
 * the connections that have the most in it are closed.
 */
import { MemoryBudget, type MemoryShare, whenAborted } from '@fleetmq/shared';

/** This much of each connection is not counted, so heartbeats and fetches neither wait nor make others wait. */
export const freeBytes: number = 64 * 1024;
/** A connection is stalled if it has received or released less than this part of its bytes since the last `relieve`. */
const progressMin = 1 / 8;

export class MemoryAccount {
  /** The bytes of a request that is still arriving, and of complete ones that have no response yet. */
  partialBytes = 0;
  completeBytes = 0;
  /** How many of those are in the reserve. */
  stalledBytes = 0;
  movedBytes = 0;
  /** Whether it has waited for memory since the last `relieve`, which is not its own fault. */
  hasWaited = false;
  readonly evict: () => void;

  constructor(evict: () => void) {
    this.evict = evict;
  }

  get heldBytes(): number {
    return Math.max(0, this.partialBytes + this.completeBytes - freeBytes);
  }
}

export class RequestMemory {
  readonly bytesMax: number;
  readonly #share: MemoryShare;
  #bytes = 0;
  #completeBytes = 0;
  /** Partial requests could fill the memory and never complete, so one at a time may exceed the limit. */
  #exempt: MemoryAccount | undefined;
  readonly #holders = new Set<MemoryAccount>();
  readonly #waiters = new Map<MemoryAccount, () => void>();

  constructor(bytesMax: number, memoryBudget: MemoryBudget = new MemoryBudget()) {
    this.bytesMax = bytesMax;
    this.#share = memoryBudget.join('kafka-requests', { bytesMax, neededBytes: () => this.#bytes });
  }

  /** Whether the process's budget, rather than `bytesMax`, decides when requests wait. */
  get isLimitedByBudget(): boolean {
    return !this.#share.allows(this.bytesMax);
  }

  /** Whether the account may read more of its request. */
  admits(account: MemoryAccount): boolean {
    if (!this.#isFullAt(this.#bytes)) return true;
    if (this.#isFullAt(this.#completeBytes)) return false;
    this.#exempt ??= account;
    return this.#exempt === account;
  }

  /** Resolves when `admits` may have changed, or when the signal aborts. */
  changed(account: MemoryAccount, signal: AbortSignal): Promise<void> {
    account.hasWaited = true;
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#waiters.delete(account);
        stopListening();
        resolve();
      };
      const stopListening = whenAborted(signal, wake);
      this.#waiters.set(account, wake);
    });
  }

  /** Adds to an account, or with negative numbers subtracts from it. */
  add(account: MemoryAccount, partialBytes: number, completeBytes: number): void {
    const bytes = partialBytes + completeBytes;
    this.#count(account, -1);
    account.partialBytes += partialBytes;
    account.completeBytes += completeBytes;
    account.movedBytes += Math.abs(bytes);
    if (bytes < 0) account.stalledBytes = Math.max(0, account.stalledBytes + bytes);
    this.#count(account, 1);
    if (account.heldBytes > 0) this.#holders.add(account);
    else this.#holders.delete(account);
    if (bytes < 0) this.#wake();
  }

  /** The account's request has arrived, or is not expected soon. */
  endExemption(account: MemoryAccount): void {
    if (this.#exempt !== account) return;
    this.#exempt = undefined;
    this.#wake();
  }

  /** Call this about once a second. Returns how many connections were waiting for memory. */
  relieve(): number {
    const waiting = this.#waiters.size;
    const isFull = this.#isFullAt(this.#bytes);
    for (const account of new Set([...this.#holders, ...(this.#exempt ? [this.#exempt] : [])])) {
      const ownBytes = account.hasWaited ? Math.min(account.heldBytes, account.completeBytes) : account.heldBytes;
      if (isFull && account.movedBytes < (ownBytes + freeBytes) * progressMin) {
        this.#count(account, -1);
        account.stalledBytes = Math.max(account.stalledBytes, ownBytes);
        this.#count(account, 1);
        if (this.#exempt === account) this.#exempt = undefined;
      }
      account.movedBytes = 0;
      account.hasWaited = this.#waiters.has(account);
    }
    if (isFull) this.#evictOverflow();
    this.#wake();
    return waiting;
  }

  #isFullAt(bytes: number): boolean {
    return bytes >= this.bytesMax || !this.#share.allows(bytes);
  }

  /** A single request may be larger than the reserve. */
  #evictOverflow(): void {
    let keptBytes = 0;
    for (const account of [...this.#holders].sort((a, b) => a.stalledBytes - b.stalledBytes)) {
      if (keptBytes > 0 && keptBytes + account.stalledBytes > this.bytesMax) account.evict();
      else keptBytes += account.stalledBytes;
    }
  }

  #count({ heldBytes, stalledBytes, completeBytes }: MemoryAccount, sign: 1 | -1): void {
    this.#bytes += sign * (heldBytes - stalledBytes);
    this.#completeBytes += sign * Math.max(0, completeBytes - freeBytes - stalledBytes);
  }

  #wake(): void {
    for (const wake of this.#waiters.values()) wake();
  }
}
