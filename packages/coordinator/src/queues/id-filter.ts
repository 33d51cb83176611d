/**
 * A Bloom filter of job IDs. It is not stored, so its layout may change.
 *
 * A new ID is looked up in the filter of every segment, and each word that it reads is a cache miss. An ID therefore sets three bits in each of
 * four words, instead of one in twelve, and nine lookups in ten end at the first word. About one in 7,000 is a false positive.
 */
import { type IdHash, mix } from './id-block.ts';

/** One of the words that an ID sets. `place` is a fraction of the filter's length, so the same probes serve every filter. */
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
