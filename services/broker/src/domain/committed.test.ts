/** Tests what READ_COMMITTED consumers receive in place of aborted batches. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  BatchBuilder,
  decodeRecords,
  joinFrame,
  markerBatch,
  openBatch,
  sealFrame,
  splitFrames,
} from '@fleetmq/record';
import { concatBytes, tableChecksum } from '@fleetmq/shared';
import { hideAborted, readsCommitted } from './committed.ts';

/** Returns a frame with two records. A `producerId` of 0 means no producer. */
function frame(baseOffset: number, producerId: number, leaderEpoch = 1): Uint8Array {
  const builder = new BatchBuilder();
  for (const part of ['a', 'b']) builder.append(undefined, new TextEncoder().encode(`${producerId}${part}`));
  const options = { producerId: BigInt(producerId), transactional: producerId !== 0 };
  const { bytes } = builder.build(options, tableChecksum);
  return joinFrame(sealFrame({ bytes, recordCount: 2 }, { baseOffset, leaderEpoch, appendTimeMs: 1 }, tableChecksum));
}

function marker(baseOffset: number, producerId: bigint): Uint8Array {
  const end = markerBatch({ producerId, producerEpoch: 1, isAborted: true });
  const place = { baseOffset, leaderEpoch: 2, appendTimeMs: 1 };
  return joinFrame(sealFrame({ ...end, lastOffsetDelta: 0 }, place, tableChecksum));
}

/** Formats each frame as `first-last: records`. */
function shown(frames: Uint8Array): string[] {
  return splitFrames(frames, tableChecksum).map((bytes) => {
    const batch = openBatch(bytes.subarray(2));
    const texts = decodeRecords(batch).map(({ value }) => new TextDecoder().decode(value));
    return `${batch.baseOffset}-${batch.endOffset - 1}: ${texts.join(' ')}`;
  });
}

test('aborted batches become one gap per run and leader epoch, and other batches are unchanged', () => {
  const frames = [
    frame(0, 0),
    frame(2, 7),
    frame(4, 7),
    frame(6, 7, 2),
    frame(8, 8, 2),
    marker(10, 7n),
    frame(11, 7, 2),
  ];
  const aborted = [{ producerId: 7n, producerEpoch: 0, firstOffset: 2, markerOffset: 10 }];
  const hidden = hideAborted(concatBytes(frames), aborted, tableChecksum);
  assert.deepEqual(shown(hidden), ['0-1: 0a 0b', '2-5: ', '6-7: ', '8-9: 8a 8b', '10-10: ', '11-12: 7a 7b']);
  const others = concatBytes([frame(0, 0), frame(2, 8)]);
  assert.equal(hideAborted(others, aborted, tableChecksum), others, 'nothing is copied');
});

test('a batch is compared with few transactions, however many were aborted', () => {
  const producers = Array.from({ length: 400 }, (_, index) => 1 + (index % 20));
  let looks = 0;
  const aborted = producers.map((producer, index) => ({
    producerId: BigInt(producer),
    producerEpoch: 0,
    firstOffset: 3 * index,
    get markerOffset() {
      looks++;
      return 3 * index + 2;
    },
  }));
  const frames = producers.flatMap((producer, index) => {
    return [frame(3 * index, producer), marker(3 * index + 2, BigInt(producer))];
  });
  assert.deepEqual(
    shown(hideAborted(concatBytes(frames), aborted, tableChecksum)).filter((text) => !text.endsWith(': ')),
    [],
  );
  assert.ok(looks < 10 * producers.length, `${looks} for ${producers.length} batches`);
});

test('isolation levels', () => {
  assert.deepEqual([readsCommitted(0), readsCommitted(1)], [false, true]);
  assert.throws(() => readsCommitted(2), { code: 'INVALID_REQUEST' });
});
