/**
 * Sizes the budget from what a process really takes of its memory limit. V8 lets garbage grow in proportion to its heap,
 * however close the limit is, so near the limit this collects it first. Only what then remains can lower the budget.
 *
 * Invariant: garbage never causes a refusal, and a process that is far from its limit is never collected or restricted.
 */
import type { Clock } from '../ports/ports.ts';
import type { MemoryBudget } from './memory-budget.ts';

export interface GovernorPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** The memory that the kernel cannot evict, including that of other processes if they share the limit. */
  readonly usedBytes: () => number;
  /** Makes the collector trade CPU time for a small heap. It rarely returns memory, so this must come before the heap has grown. */
  readonly saveMemory: (isSaving: boolean) => void;
  /** Runs a full collection, which blocks the event loop. A thorough one also returns free pages, and takes several times as long. */
  readonly collect: (isThorough: boolean) => void;
}

const mebibyte = 2 ** 20;
/** A process that stays near its limit is measured again after this time, plus this multiple of the last such pause. */
const staleAfter = { ms: 15_000, pauses: 20 };
/** After a collection, the process runs for at least this many times as long, unless it is using up the reserve. */
const restRatio = 3;
/** Bulk work can leave more garbage in 100 ms than the reserve holds. */
const checkMs = { usual: 100, nearLimit: 20 };

/** What the budget leaves free for code, the kernel's buffers and bursts. Collections begin at twice this from the limit. */
export function memoryReserveOf(limitBytes: number): number {
  return Math.min(limitBytes / 8, 64 * mebibyte);
}

export class MemoryGovernor {
  readonly #budget: MemoryBudget;
  readonly #limitBytes: number;
  readonly #reserveBytes: number;
  readonly #ports: GovernorPorts;
  /** The lowest use since the last collection. */
  #lowestBytes = 0;
  #staleAtMs = 0;
  #restsUntilMs = 0;
  #hasJustCollected = false;
  #isSaving = false;

  constructor(budget: MemoryBudget, limitBytes: number, ports: GovernorPorts) {
    this.#budget = budget;
    this.#limitBytes = limitBytes;
    this.#reserveBytes = memoryReserveOf(limitBytes);
    this.#ports = ports;
  }

  /** When to call `check` again. */
  get delayMs(): number {
    return this.#isSaving && !this.#hasJustCollected ? checkMs.nearLimit : checkMs.usual;
  }

  check(): void {
    const budget = this.#budget;
    const usedBytes = this.#ports.usedBytes();
    this.#chooseMode(usedBytes);
    const totalBytes = budget.heldBytes + this.#limitBytes - this.#reserveBytes - usedBytes;
    // V8 frees memory in the background, so the result of a collection shows at the next check.
    if (this.#hasJustCollected) {
      this.#hasJustCollected = false;
      this.#lowestBytes = usedBytes;
      budget.totalBytes = totalBytes;
      return;
    }
    this.#lowestBytes = Math.min(this.#lowestBytes, usedBytes);
    budget.totalBytes = Math.max(budget.totalBytes, totalBytes);
    this.#collectIfDue(usedBytes);
  }

  /** The gap between the two thresholds keeps the mode from changing with every collection. */
  #chooseMode(usedBytes: number): void {
    const isSaving = this.#limitBytes - usedBytes < (this.#isSaving ? 3.5 : 3) * this.#reserveBytes;
    if (isSaving !== this.#isSaving) this.#ports.saveMemory(isSaving);
    this.#isSaving = isSaving;
  }

  #collectIfDue(usedBytes: number): void {
    const freeBytes = this.#limitBytes - usedBytes;
    const nowMs = this.#ports.clock.monotonicMs();
    if (freeBytes > 2 * this.#reserveBytes) {
      this.#staleAtMs = Math.max(this.#staleAtMs, nowMs + staleAfter.ms);
      return;
    }
    if (nowMs < this.#restsUntilMs && freeBytes > this.#reserveBytes) return;
    const hasGrown = usedBytes - this.#lowestBytes >= freeBytes / 2;
    const isStale = nowMs >= this.#staleAtMs;
    if (!hasGrown && !isStale) return;
    // Only refusals are worse than the pause of a thorough collection.
    this.#ports.collect(isStale && freeBytes < this.#reserveBytes);
    const endMs = this.#ports.clock.monotonicMs();
    const pauseMs = endMs - nowMs;
    this.#restsUntilMs = endMs + restRatio * pauseMs;
    if (isStale) this.#staleAtMs = endMs + staleAfter.ms + staleAfter.pauses * pauseMs;
    this.#hasJustCollected = true;
  }
}
