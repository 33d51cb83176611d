/**
 * Lists the chunks that may be needed to read a set of ranges. The older chunks of a tiered partition duplicate its
 * remote log, so for such a partition the listing starts near the end of the remote log.
 */
import { mapConcurrently } from '@fleetmq/shared';
import type { History } from '../../domain/backup/history.ts';
import { type ChunkName, chunksFrom, parseChunk } from '../../domain/backup/names.ts';
import { keyOf, type Range, withoutRemote } from '../../domain/backup/position.ts';
import type { Archive } from './archive.ts';
import type { StoredObject } from './object-store.ts';

export type ListedChunk = ChunkName & { readonly object: StoredObject };

interface Listing {
  readonly archive: Archive;
  readonly history: History;
  readonly signal: AbortSignal;
}

const listingsMax = 16;

export async function listChunks(ranges: readonly Range[], listing: Listing): Promise<ListedChunk[]> {
  const { archive, history, signal } = listing;
  const { tiered = [], others = [] } = Object.groupBy(ranges, ({ remote, baseEndOffset }) =>
    remote && baseEndOffset === 0 ? 'tiered' : 'others',
  );
  const topicIds = new Set(others.map(({ topicId }) => topicId));
  const keys = new Set(others.map(keyOf));
  // If only a few topics are wanted, each is listed separately, because the other topics may have far more chunks.
  const prefixes = topicIds.size <= (tiered.length > 0 ? 4 * listingsMax : 3) ? [...topicIds] : [''];
  const [ofTopics, recent] = await Promise.all([
    mapConcurrently(prefixes, listingsMax, (prefix) => archive.list('chunks', parseChunk, signal, { prefix })),
    mapConcurrently(tiered, listingsMax, (range) => recentChunks(range, listing)),
  ]);
  return [...ofTopics.flat().filter((chunk) => keys.has(keyOf(chunk)) && history.includes(chunk)), ...recent.flat()];
}

/**
 * Lists a tiered partition's chunks from the end of its remote log on. Names sort by start offset, and the chunk that
 * holds the first wanted offset can start much earlier, so the listing is repeated from further back until it has that
 * chunk. Even the first chunk of a series can start before the series, because a log can start inside a frame.
 */
async function recentChunks(range: Range, { archive, history, signal }: Listing): Promise<ListedChunk[]> {
  const start = Math.min(withoutRemote(range).startOffset, range.chunkEndOffset);
  for (let margin = Math.max(1, range.chunkEndOffset - start); ; margin *= 8) {
    const from = Math.max(0, start - margin);
    const listed = await archive.list('chunks', parseChunk, signal, chunksFrom(range, from));
    const chunks = listed.filter((chunk) => history.includes(chunk));
    const hasStart = chunks.some(({ startOffset, endOffset }) => startOffset <= start && start <= endOffset);
    if (hasStart || start >= range.endOffset || from === 0) return chunks;
  }
}
