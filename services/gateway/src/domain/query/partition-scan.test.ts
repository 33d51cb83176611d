import assert from 'node:assert/strict';
import { test } from 'node:test';
import { frameEnds } from '@fleetmq/record';
import { concatBytes, tableChecksum } from '@fleetmq/shared';
import { PartitionScan } from './partition-scan.ts';

const [count, recordBytes, matchBytesMax] = [300, 5_000, 80_000];
const frames = Array.from({ length: count }, (_, baseOffset) => {
  const batch = { byteLength: recordBytes, bytesCrc: 0, recordCount: 1 };
  const { head, trailer } = frameEnds(batch, { baseOffset, leaderEpoch: 1, appendTimeMs: 1 }, tableChecksum);
  return concatBytes([head, new Uint8Array(recordBytes), trailer]);
});

for (const isBackward of [false, true]) {
  test(`a ${isBackward ? 'backward' : 'forward'} scan in which everything matches evaluates what it fetches`, () => {
    const scan = new PartitionScan({ topic: 't', partition: 0, low: 0, high: count }, isBackward);
    let [offered, scanned, shortFetches] = [0, 0, 0];
    while (!scan.isFinished) {
      const { offset, maxBytes } = scan.nextFetch();
      const chunk = scan.chunkOf(concatBytes(frames.slice(offset, offset + Math.max(1, maxBytes / frames[0].length))));
      if (chunk === undefined) {
        shortFetches++;
        continue;
      }
      const taken = Math.min(chunk.high - chunk.low, matchBytesMax / recordBytes);
      const position = isBackward ? chunk.high - taken : chunk.low + taken;
      scan.advance(chunk, { matches: [{ bytes: taken * recordBytes }], position }, matchBytesMax);
      scan.take();
      [offered, scanned] = [offered + chunk.high - chunk.low, scanned + taken];
    }
    assert.deepEqual([scanned, offered, shortFetches], [count, count, isBackward ? 1 : 0]);
  });
}

test('a fetch has a whole number of bytes, also after a chunk that was not used up', () => {
  const scan = new PartitionScan({ topic: 't', partition: 0, low: 0, high: count }, false, 200_001);
  for (const taken of [2, 2, 1]) {
    const chunk = scan.chunkOf(concatBytes(frames.slice(scan.low, scan.low + 2)));
    scan.advance(chunk, { matches: [], position: chunk.low + taken }, matchBytesMax);
  }
  assert.equal(scan.nextFetch().maxBytes, 100_000);
});
