/**
 * Gives readers of keys the records that they have missed: from the cached blocks, and otherwise from the leader's index. So a
 * reader never gets less than the log has.
 */
import { type Block, OpenBlock } from '../../domain/keys/block.ts';
import { selectsEveryKey } from '../../wire/keys.ts';
import type { Log } from '../follow/log-reads.ts';
import { type Borrower, CachedBlocks } from './cached-blocks.ts';
import { LoadedBlocks } from './loaded-blocks.ts';
import { LogScans } from './scan/log-scans.ts';

/** A reader holds one lookup's records for each partition, so they share `total`. */
const lookupBytes = { total: 1024 * 1024, min: 16 * 1024, max: 256 * 1024 };
/**
 * After a restart, all readers have missed the same records, which are cheaper to fetch once than to look up for each. A fetch
 * costs about as much as `readers` lookups, so one follows when that many readers were within `offsets` of the end.
 */
const nearEnd = { offsets: 20_000, readers: 16 };

/** The readers that have been near a log's end since its last fetch. */
interface Crowd {
  readonly readers: WeakSet<Borrower>;
  size: number;
}

export class KeyBlocks extends CachedBlocks {
  readonly scans = new LogScans(this);
  readonly loaded = new LoadedBlocks(this.deps.loadedBytesMax);
  readonly #crowds = new WeakMap<Log, Crowd>();

  /** The bytes that were fetched for readers that are behind. */
  get loadedBytes(): number {
    return this.deps.lookups.loadedBytes + this.scans.loadedBytes;
  }

  /** Returns a block that has `offset`, which no cached one has. Nothing from `end` on is missing. */
  async load(log: Log, offset: number, end: number, borrower: Borrower): Promise<Block> {
    if (end - offset <= nearEnd.offsets && this.#completesCrowd(log, borrower)) {
      // This only fills the cache, because the log may still have erased records. The lookup reports any error.
      this.scans.load(log, offset, end, borrower).catch(() => undefined);
    }
    return (await this.#lookUp(log, offset, borrower)) ?? (await this.scans.load(log, offset, end, borrower));
  }

  /** Returns a block with the values that the log has now. It is empty at the end of the log. */
  async reload(log: Log, offset: number, borrower: Borrower): Promise<Block> {
    return (await this.#lookUp(log, offset, borrower)) ?? (await this.scans.readValues(log, offset, borrower));
  }

  /** A reader counts once, because it repeats a lookup that is slow or fails. A fetch would then only add to the leader's load. */
  #completesCrowd(log: Log, borrower: Borrower): boolean {
    const crowd = this.#crowds.get(log) ?? { readers: new WeakSet(), size: 0 };
    if (crowd.readers.has(borrower)) return false;
    crowd.readers.add(borrower);
    crowd.size++;
    const isComplete = crowd.size === nearEnd.readers;
    if (isComplete) this.#crowds.delete(log);
    else this.#crowds.set(log, crowd);
    return isComplete;
  }

  /** The block has only the borrower's records. Returns undefined if every record is selected. */
  async #lookUp(log: Log, offset: number, { selection, signal }: Borrower): Promise<Block | undefined> {
    const { upstreams, lookups } = this.deps;
    if (selectsEveryKey(selection)) return undefined;
    const share = lookupBytes.total / (upstreams.image.topicByName(log.topic)?.partitionCount ?? 1);
    const maxBytes = Math.ceil(Math.min(lookupBytes.max, Math.max(lookupBytes.min, share)));
    const block = new OpenBlock(offset, upstreams.clock.monotonicMs());
    const lookup = { ...log, selection, order: 'oldest-first', maxBytes, isCatchUp: true } as const;
    const [found] = await lookups.lookUp(lookup, [{ partition: log.partition, from: offset }], signal);
    if (found instanceof Error) throw found;
    for (const record of found?.records ?? []) block.add(record);
    block.to = Math.max(block.to, found?.reached ?? offset);
    return block;
  }
}
