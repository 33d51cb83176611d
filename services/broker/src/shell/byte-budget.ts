/**
 * A byte limit shared by a group of buffers. Callers check it before adding bytes (`fits`, `free`), and reject what
 * does not fit with LIMIT_EXCEEDED instead of queuing it. Every reservation is released exactly once.
 */
import { assert } from '@fleetmq/shared';

export class ByteBudget {
  readonly #name: string;
  readonly bytesMax: number;
  #bytes = 0;

  /** `name` is for the assertion that nothing is given back twice. */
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

  /** Whether `bytes` more fit now. */
  fits(bytes: number): boolean {
    return this.#bytes === 0 || this.#bytes + bytes <= this.bytesMax;
  }

  /** Notes a change that has happened already; whoever causes growth asks `fits` before. */
  adjust(change: number): void {
    this.#bytes += change;
    assert(this.#bytes >= 0, `${this.#name}: more bytes were released than reserved`);
  }

  release(bytes: number): void {
    this.#bytes -= bytes;
    assert(this.#bytes >= 0, `${this.#name}: more bytes were released than reserved`);
  }
}
