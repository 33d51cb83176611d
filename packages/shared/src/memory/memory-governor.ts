/**
 * Sizes the budget from what a process really takes of its memory limit. V8 lets garbage grow in proportion to its heap,
 * however close the limit is, so near the limit this collects it first. Only what then remains can lower the budget.
 *
 * Invariant: garbage never causes a refusal, and a process that is far from its limit is never collected or restricted.
 */
import type { Clock } from '../ports.ts';
import type { MemoryBudget } from './memory-budget.ts';

export interface GovernorPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** The memory that the kernel cannot evict. */
  readonly usedBytes: () => number;
  /** Runs a full collection, which blocks the event loop. */
  readonly collect: () => void;
}

const mebibyte = 2 ** 20;
/** A process that is near its limit but does not grow is measured this often, as it may have released memory. */
const remeasureMs = 30_000;
/** After a collection, the process runs for at least this many times as long, unless it is using up the reserve. */
const restRatio = 3;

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
  #collectedAtMs = 0;
  #restsUntilMs = 0;
  #hasJustCollected = false;

  constructor(budget: MemoryBudget, limitBytes: number, ports: GovernorPorts) {
    this.#budget = budget;
    this.#limitBytes = limitBytes;
    this.#reserveBytes = memoryReserveOf(limitBytes);
    this.#ports = ports;
  }

  /** Call this several times a second. */
  check(): void {
    const budget = this.#budget;
    const usedBytes = this.#ports.usedBytes();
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
    if (this.#isCollectionDue(usedBytes)) this.#collect();
  }

  #isCollectionDue(usedBytes: number): boolean {
    const freeBytes = this.#limitBytes - usedBytes;
    if (freeBytes > 2 * this.#reserveBytes) return false;
    const nowMs = this.#ports.clock.monotonicMs();
    if (nowMs < this.#restsUntilMs && freeBytes > this.#reserveBytes) return false;
    const growthBytes = usedBytes - this.#lowestBytes;
    return growthBytes >= freeBytes / 2 || nowMs >= this.#collectedAtMs + remeasureMs;
  }

  #collect(): void {
    const { clock, collect } = this.#ports;
    const startedAtMs = clock.monotonicMs();
    collect();
    this.#collectedAtMs = clock.monotonicMs();
    this.#restsUntilMs = this.#collectedAtMs + restRatio * (this.#collectedAtMs - startedAtMs);
    this.#hasJustCollected = true;
  }
}
