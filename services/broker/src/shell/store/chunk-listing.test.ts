import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatChunk } from '../../domain/backup/names.ts';
import { Archive } from './archive.ts';
import { listChunks } from './chunk-listing.ts';

const series = { topicId: 'a'.repeat(32), partition: 0, series: 7 };

/** Returns the start offsets that are listed for a tiered range, if the store has chunks with these bounds. */
async function listed(bounds, offsets) {
  const keys = bounds.slice(1).map((endOffset, index) => {
    return `c/chunks/${formatChunk({ ...series, startOffset: bounds[index], endOffset, round: 1, term: 1, size: 1 })}`;
  });
  const list = async (_prefix, _signal, { after = '' }) => keys.filter((key) => key > after).map((key) => ({ key }));
  const range = { ...series, baseEndOffset: 0, remote: { endOffset: offsets.startOffset }, ...offsets };
  const chunks = await listChunks([range], { archive: new Archive({ list }, 'c'), history: { includes: () => true } });
  return chunks.map(({ startOffset }) => startOffset);
}

test("a tiered range's listing has the chunk with its start, and leaves out the older ones", async () => {
  const bounds = [0, 1_000, 1_050, 1_100, 1_150];
  assert.deepEqual(await listed(bounds, { startOffset: 1_120, chunkEndOffset: 1_150, endOffset: 1_160 }), [1_100]);
  assert.deepEqual(await listed(bounds, { startOffset: 1_150, chunkEndOffset: 1_150, endOffset: 1_160 }), [1_100]);
  assert.deepEqual(await listed([94, 132], { startOffset: 104, chunkEndOffset: 104, endOffset: 132 }), [94]);
});
