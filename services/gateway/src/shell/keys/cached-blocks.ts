/**
 * The blocks that the feeds and scans have filled, which all readers of keys share. A block always tells truly where a key has no
 * records. Its values may have left the log since, so `KeyReader` checks their age.
 */
import type { KeySelection, LimitLog, Logger, TopicId } from '@fleetmq/shared';
import { cacheAgeMaxMs } from '../../domain/cache-age.ts';
import { type Block, type OpenBlock, SealedBlock } from '../../domain/keys/block.ts';
import { BlockCache } from '../../domain/keys/block-cache.ts';
import { type Log, nameOfLog } from '../follow/log-reads.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import type { KeyLookups } from './key-lookups.ts';

export interface KeyBlocksDeps {
  readonly upstreams: Upstreams;
  readonly lookups: KeyLookups;
  readonly logger: Logger;
  readonly limitLog: LimitLog;
  readonly cacheBytes: number;
  readonly loadedBytesMax: number;
  readonly stopped: AbortSignal;
}

/** The call that needs a block. */
export interface Borrower {
  readonly selection: KeySelection;
  readonly signal: AbortSignal;
  /** Adds to the caller's consume quota, and returns how long it must wait. */
  readonly charge: (bytes: number) => number;
}

/** Readers that reconnect find their position in the blocks. Searching older ones would cost more than a lookup. */
const keepMs = 300_000;
/** After this long, a count of a key's newest records stops including those that compaction has removed. */
const compactedAgeMaxMs = 3_600_000;

export class CachedBlocks {
  readonly deps: KeyBlocksDeps;
  readonly cache: BlockCache;

  constructor(deps: KeyBlocksDeps) {
    this.deps = deps;
    this.cache = new BlockCache(deps.cacheBytes);
  }

  /** Returns a lookup of the log's cached blocks. It is valid until the next `await`. */
  finderOf(log: Log): (offset: number) => Block | undefined {
    const { upstreams } = this.deps;
    const name = nameOfLog(upstreams, log);
    const ageMaxMs = cacheAgeMaxMs(upstreams.image, log.topic);
    const keptMs = ageMaxMs === Number.POSITIVE_INFINITY ? ageMaxMs : Math.min(compactedAgeMaxMs, ageMaxMs);
    const oldestMs = upstreams.clock.monotonicMs() - keptMs;
    return (offset) => this.cache.find(name, offset, oldestMs);
  }

  /** Returns whether other blocks had to be removed. */
  add(logName: string, block: OpenBlock): boolean {
    return block.to > block.from && this.cache.add(logName, new SealedBlock(block));
  }

  /** Drops old blocks, and those of deleted topics, of earlier leaders, and before the logs' known start offsets. */
  prune(startOf: (topicId: TopicId, partition: number) => number): void {
    const { upstreams } = this.deps;
    const oldestMs = upstreams.clock.monotonicMs() - keepMs;
    this.cache.prune((name, { to, readAtMs }) => {
      const [topicId, number] = name.split(' ') as [TopicId, string];
      const log = { topicId, partition: Number(number) };
      if (name !== nameOfLog(upstreams, log) || to <= startOf(topicId, log.partition)) return true;
      return readAtMs < oldestMs;
    });
  }
}

/** How many blocks a call may search before others get a turn, which takes about a millisecond. */
export function blocksPerTurn({ keys, prefixes }: KeySelection): number {
  return Math.ceil(1_000 / (3 + keys.size + prefixes.length));
}
