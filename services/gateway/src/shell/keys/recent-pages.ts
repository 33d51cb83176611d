/**
 * Shares the newest page of one key between its visitors. Each use still asks the leaders what that key has received since, which
 * their indexes answer without reading the log. So a page never lacks an acknowledged record, and never has an erased or deleted one.
 */
import type { TopicImage } from '@fleetmq/metadata';
import { concatBytes, ordinaryBufferBytesMax } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import { valueAgeMaxMs } from '../../domain/cache-age.ts';
import { NewestPage, type PlacedRecord } from '../../domain/keys/newest.ts';
import type { Found } from '../../wire/key-lookup.ts';
import { type HistoryRequest, isMarker } from '../../wire/keys.ts';
import { nameOfLog } from '../follow/log-reads.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import type { KeyLookups } from './key-lookups.ts';

/** An admitted call of History. */
export interface PageCall {
  readonly topic: TopicImage;
  readonly request: HistoryRequest;
  readonly context: { readonly signal: AbortSignal };
}

/** The lists have an entry for each of the request's partitions. */
export interface Newest {
  /** Oldest first. */
  readonly records: readonly PlacedRecord[];
  readonly hasOlder: boolean;
  readonly logStarts: readonly number[];
  readonly endOffsets: readonly number[];
}

interface Kept extends Newest {
  /** A monotonic time before which none of its records was read. */
  readonly readAtMs: number;
}

const keepMs = 30_000;
const overhead = { page: 1_000, record: 250 };

export class RecentPages {
  readonly #upstreams: Upstreams;
  readonly #lookups: KeyLookups;
  readonly #pages: LRUCache<string, Kept>;

  constructor(upstreams: Upstreams, lookups: KeyLookups, bytesMax: number) {
    this.#upstreams = upstreams;
    this.#lookups = lookups;
    this.#pages = new LRUCache({ maxSize: Math.ceil(bytesMax), sizeCalculation: sizeOf });
  }

  /** Calls `search` unless a recent page can be brought up to date. */
  async read(call: PageCall, bytesMax: number, search: () => Promise<Newest>): Promise<Newest> {
    const { selection, endOffsets } = call.request;
    if (selection.keys.size !== 1 || selection.prefixes.length > 0 || endOffsets.length > 0) return await search();
    const { clock, image } = this.#upstreams;
    const name = this.#nameOf(call, bytesMax);
    const nowMs = clock.monotonicMs();
    const kept = this.#pages.get(name);
    const isRecent =
      kept !== undefined && nowMs - kept.readAtMs < Math.min(keepMs, valueAgeMaxMs(image, call.topic.name));
    const updated = isRecent ? await this.#update(call, bytesMax, kept) : undefined;
    const page = updated ?? withOwnBytes({ ...(await search()), readAtMs: nowMs });
    // After an unclean election, an offset may have another record.
    if (name === this.#nameOf(call, bytesMax)) this.#pages.set(name, page);
    else if (updated !== undefined) return await search();
    return page;
  }

  prune(): void {
    const oldestMs = this.#upstreams.clock.monotonicMs() - keepMs;
    for (const [name, { readAtMs }] of [...this.#pages]) if (readAtMs < oldestMs) this.#pages.delete(name);
  }

  #nameOf({ topic: { topicId }, request }: PageCall, bytesMax: number): string {
    const logs = request.partitions.map((partition) => nameOfLog(this.#upstreams, { topicId, partition }));
    return [...logs, request.limit, bytesMax, ...request.selection.keys].join('\n');
  }

  /** Returns undefined if a full search is needed. That also reports any error. */
  async #update(call: PageCall, bytesMax: number, kept: Kept): Promise<Kept | undefined> {
    const { topic, request, context } = call;
    const { partitions, selection, limit } = request;
    const lookup = { topic: topic.name, topicId: topic.topicId, selection, order: 'oldest-first', limit } as const;
    const ranges = partitions.map((partition, index) => ({ partition, from: kept.endOffsets[index] as number }));
    const results = await this.#lookups.lookUp(lookup, ranges, context.signal);
    const news: Found[] = [];
    for (const [index, found] of results.entries()) {
      if (found === undefined || found instanceof Error || !onlyAdds(found, kept, index)) return undefined;
      news.push(found);
    }
    const endOffsets = news.map(({ end }) => end);
    if (news.every(({ records }) => records.length === 0)) return { ...kept, endOffsets };
    const page = new NewestPage(limit, bytesMax);
    for (const [index, partition] of partitions.entries()) {
      const older = kept.records.filter((each) => each.partition === partition).map(({ record }) => record);
      page.add(partition, [...older, ...(news[index] as Found).records].reverse());
    }
    return withOwnBytes({ ...kept, records: page.records, hasOlder: kept.hasOlder || page.hasOlder, endOffsets });
  }
}

/** Whether the lookup has all that has changed in its partition, and that is only further records. */
function onlyAdds({ records, reached, start, end }: Found, { logStarts, endOffsets }: Kept, index: number): boolean {
  const isComplete = reached >= end && end >= (endOffsets[index] as number);
  return isComplete && start === logStarts[index] && !records.some(({ encoded }) => isMarker(encoded));
}

/** The records of a lookup are views of a response, which may be far larger. */
function withOwnBytes(page: Kept): Kept {
  // Such a record fills its response.
  if (page.records.length === 1 && sizeOf(page, '') > ordinaryBufferBytesMax) return page;
  const bytes = concatBytes(page.records.map(({ record }) => record.encoded));
  let end = 0;
  const records = page.records.map(({ partition, record }) => {
    end += record.encoded.length;
    return { partition, record: { ...record, encoded: bytes.subarray(end - record.encoded.length, end) } };
  });
  return { ...page, records };
}

function sizeOf({ records }: Kept, name: string): number {
  const bytes = records.reduce((sum, { record }) => sum + record.encoded.length + overhead.record, 0);
  return bytes + name.length + overhead.page;
}
