/**
 * Lists the chunks that ranges may need. A tiered partition's chunks also repeat much of its remote log, so only those
 * from about the range's start on are listed.
 */
import { mapConcurrently } from '@fleetmq/shared/internal';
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
  // A few topics are listed singly, because the others may have far more chunks.
  const prefixes = topicIds.size <= (tiered.length > 0 ? 4 * listingsMax : 3) ? [...topicIds] : [''];
  const [ofTopics, recent] = await Promise.all([
    mapConcurrently(prefixes, listingsMax, (prefix) => archive.list('chunks', parseChunk, signal, { prefix })),
    mapConcurrently(tiered, listingsMax, (range) => recentChunks(range, listing)),
  ]);
  return [...ofTopics.flat().filter((chunk) => keys.has(keyOf(chunk)) && history.includes(chunk)), ...recent.flat()];
}

/**
 * Names sort by their start offsets, so it goes further back until it has a chunk that reaches the range's start. Even a
 * series' first chunk can begin before that, because a log may start within a frame.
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
