/**
 * The blocks that were loaded for single readers, which have not taken all their records yet. A reader whose client does not read
 * would keep its block indefinitely, so the oldest are dropped when they exceed their memory. Such a reader loads its block again.
 */
import { type Block, OpenBlock } from '../../domain/keys/block.ts';

/** The newest always stay, so that a reader can take a block that is larger than the limit. */
const blocksMin = 8;

export class LoadedBlocks {
  readonly #bytesMax: number;
  /** By reader, oldest first. */
  readonly #blocks = new Map<object, Block>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get(reader: object): Block | undefined {
    return this.#blocks.get(reader);
  }

  set(reader: object, block: Block): void {
    this.delete(reader);
    this.#blocks.set(reader, block);
    this.#bytes += bytesOf(block);
    for (const oldest of this.#blocks.keys()) {
      if (this.#bytes <= this.#bytesMax || this.#blocks.size <= blocksMin) break;
      this.delete(oldest);
    }
  }

  delete(reader: object): void {
    const block = this.#blocks.get(reader);
    if (block === undefined) return;
    this.#blocks.delete(reader);
    this.#bytes -= bytesOf(block);
  }
}

/** A sealed block belongs to the cache, which counts it. */
export function bytesOf(block: Block): number {
  return block instanceof OpenBlock ? block.bytes : 0;
}
