/**
 * The input that a gateway has received for a load and not yet stored. Chunks may overlap each other and what is
 * stored. Stored input is dropped, after its checksums have been compared wherever both are known.
 */

import { isLineEnd } from '@fleetmq/record/rows';
import { type Checksum, concatBytes } from '@fleetmq/shared';
import type { Progress } from './checkpoint.ts';
import { InputFault } from './rows.ts';

export interface Chunk {
  readonly position: number;
  readonly data: Uint8Array;
  /** The CRC-32 of all input before `position`, if the caller sent it. */
  readonly prefixCrc: number | undefined;
}

export class LoadInput {
  /** The position in the input at which `bytes` starts. */
  start = 0;
  bytes: Uint8Array = new Uint8Array(0);
  /**
   * The CRC-32 of all input before `start`. It is unknown if the caller began after position 0 and has not reached a
   * mark yet.
   */
  #crc: number | undefined = 0;
  readonly #checksum: Checksum;

  constructor(checksum: Checksum) {
    this.#checksum = checksum;
  }

  get end(): number {
    return this.start + this.bytes.length;
  }

  /** Copies the chunk. Returns false if it does not continue the earlier ones, which are then dropped. */
  add({ position, data, prefixCrc }: Chunk): boolean {
    const before = this.bytes.subarray(0, position - this.start);
    const continues =
      position >= this.start &&
      position <= this.end &&
      (prefixCrc === undefined || prefixCrc === this.#crcAfter(before));
    this.bytes = concatBytes(continues ? [before, data] : [data]);
    if (!continues) [this.start, this.#crc] = [position, position === 0 ? 0 : prefixCrc];
    return continues;
  }

  /**
   * Drops the input that is already stored. Returns whether `bytes` now starts at the first row that is not stored.
   * Throws an InputFault if input is missing or differs from what was stored.
   */
  skipStored(stored: Progress, isLast: boolean): boolean {
    if (this.start > stored.position) {
      const text = `the input between positions ${stored.position} and ${this.start} is missing`;
      throw new InputFault('OFFSET_OUT_OF_RANGE', `${text}: continue from position ${stored.position}`);
    }
    for (const [position, crc] of [...stored.marks, [stored.position, stored.crc] as const]) {
      if (position < this.start || position > this.end) continue;
      this.#dropBefore(position);
      if ((this.#crc ?? crc) !== crc) throw differentInput(`its first ${position} bytes differ`);
      this.#crc = crc;
    }
    if (this.start < stored.position) {
      this.#dropBefore(this.end);
      if (isLast) throw differentInput(`it has ${this.end} bytes, but ${stored.position} are already stored`);
      return false;
    }
    if (stored.isUnterminated && this.bytes.length > 0 && !isLineEnd(this.bytes[0])) {
      throw differentInput(`it continues line ${stored.line}, which was stored as the end of the input`);
    }
    return true;
  }

  /** Drops a segment that was just stored from these bytes, and frees its memory. */
  moveTo({ position, crc }: Progress): void {
    this.bytes = this.bytes.slice(position - this.start);
    [this.start, this.#crc] = [position, crc];
  }

  #dropBefore(position: number): void {
    this.#crc = this.#crcAfter(this.bytes.subarray(0, position - this.start));
    this.bytes = this.bytes.subarray(position - this.start);
    this.start = position;
  }

  #crcAfter(bytes: Uint8Array): number | undefined {
    return this.#crc === undefined || bytes.length === 0 ? this.#crc : this.#checksum.crc32(bytes, this.#crc);
  }
}

export function differentInput(how: string): InputFault {
  return new InputFault('DUPLICATE_REQUEST', `this load ID was used for a different input: ${how}`);
}
