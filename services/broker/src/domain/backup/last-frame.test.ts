import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  BatchBuilder,
  batchOfFrame,
  emptiedFrame,
  gapFrame,
  joinFrame,
  markerBatch,
  openBatch,
  readTrailer,
  sealFrame,
  thinnedFrame,
} from '@fleetmq/record';
import { tableChecksum as checksum, concatBytes } from '@fleetmq/shared';
import { lastChecksumOf, mayBeSameFrame } from './last-frame.ts';

const leaderFields = { baseOffset: 44, leaderEpoch: 2, appendTimeMs: 1_000 };

function frameOf(...values) {
  const builder = new BatchBuilder();
  for (const value of values) builder.append(undefined, Uint8Array.of(value));
  const { bytes } = builder.build({}, checksum);
  const batch = { bytes, recordCount: values.length, lastOffsetDelta: values.length - 1 };
  return joinFrame(sealFrame(batch, leaderFields, checksum));
}

function markerOf(producerEpoch) {
  const marker = markerBatch({ producerId: 7n, producerEpoch, isCommitted: true });
  return joinFrame(sealFrame({ ...marker, lastOffsetDelta: 0 }, leaderFields, checksum));
}

function mayBeSame(own, uploaded) {
  return mayBeSameFrame(lastChecksumOf(own), lastChecksumOf(concatBytes([frameOf(9), uploaded])));
}

test('a frame that has lost records is no sign of divergence, on either side', async () => {
  for (const whole of [frameOf(1), frameOf(1, 2)]) {
    const batch = openBatch(batchOfFrame(whole, checksum));
    const trailer = readTrailer(whole);
    const keepsFirst = ({ offset }) => offset === 44;
    const copies = [
      whole,
      await thinnedFrame(batch, trailer, keepsFirst, { codec: undefined, checksum }),
      emptiedFrame(batch.header, trailer, checksum),
      gapFrame({ ...leaderFields, endOffset: trailer.endOffset }, checksum),
    ];
    // Compaction does not rewrite a frame from which it removes nothing.
    if (batch.recordCount === 1) copies.splice(1, 1);
    for (const own of copies) for (const uploaded of copies) assert.ok(mayBeSame(own, uploaded));
  }
});

test('whole batches and markers are compared', () => {
  const frames = [frameOf(1), frameOf(2), frameOf(1, 2), markerOf(1), markerOf(2)];
  for (const own of frames) for (const uploaded of frames) assert.equal(mayBeSame(own, uploaded), own === uploaded);
});
