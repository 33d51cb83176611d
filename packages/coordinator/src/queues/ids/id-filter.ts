/**
 * A Bloom filter of job IDs. It is rebuilt after every restart and never stored, so its layout may change.
 *
 * Each new ID is looked up in the filter of every segment, and each word that a lookup reads is a CPU cache miss. An ID therefore
 * sets three bits in each of four words, instead of one bit in each of twelve. Nine lookups in ten end at the first word, and
 * about one in 7,000 is a false positive.
 */
import { type IdHash, mix } from './id-block.ts';

/**
 * One word that an ID sets, and its bits in that word. `place` is a fraction of the filter's length, so a probe fits filters of
 * any size.
 */
export interface Probe {
  readonly place: number;
  readonly mask: number;
}

const bitsPerId = 20;
const probeCount = 4;

export function probesOf({ first, second }: IdHash): Probe[] {
  const probes: Probe[] = [];
  for (let index = 1; index <= probeCount; index++) {
    const place = (mix(second + Math.imul(index, first)) >>> 0) / 2 ** 32;
    const bits = mix(first + Math.imul(index, second | 1));
    // A shift uses only the lowest five bits of its count.
    probes.push({ place, mask: (1 << bits) | (1 << (bits >>> 5)) | (1 << (bits >>> 10)) });
  }
  return probes;
}

export class IdFilter {
  readonly #words: Int32Array;

  constructor(idCount: number) {
    this.#words = new Int32Array(1 + Math.floor((bitsPerId * idCount) / 32));
  }

  get bytes(): number {
    return this.#words.byteLength;
  }

  add(probes: readonly Probe[]): void {
    const words = this.#words;
    for (const { place, mask } of probes) (words[Math.floor(place * words.length)] as number) |= mask;
  }

  mayHave(probes: readonly Probe[]): boolean {
    const words = this.#words;
    for (const { place, mask } of probes) {
      if (((words[Math.floor(place * words.length)] as number) & mask) !== mask) return false;
    }
    return true;
  }
}
