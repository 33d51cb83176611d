/**
 * A byte limit shared by a group of buffers. Callers check it before adding bytes (`fits`, `free`), and reject what
 * does not fit with LIMIT_EXCEEDED instead of queuing it. Every reservation is released exactly once.
 */
import { assert } from '@fleetmq/shared';

export class ByteBudget {
  readonly #name: string;
  readonly bytesMax: number;
  #bytes = 0;

  /** `name` appears in the assertion that nothing is released twice. */
  constructor(name: string, bytesMax: number) {
    this.#name = name;
    this.bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get free(): number {
    return Math.max(0, this.bytesMax - this.#bytes);
  }

  /** Whether another `bytes` fit. Any size fits into an empty budget. */
  fits(bytes: number): boolean {
    return this.#bytes === 0 || this.#bytes + bytes <= this.bytesMax;
  }

  /** Records a change that has already happened. A caller that adds bytes checks `fits` first. */
  adjust(change: number): void {
    this.#bytes += change;
    assert(this.#bytes >= 0, `${this.#name}: more bytes were released than reserved`);
  }

  release(bytes: number): void {
    this.#bytes -= bytes;
    assert(this.#bytes >= 0, `${this.#name}: more bytes were released than reserved`);
  }
}
