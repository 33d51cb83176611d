import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tableChecksum } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { BatchBuilder } from './builder.ts';
import { nodeCodecs } from './codecs/node.ts';
import { thinnedFrame } from './compact.ts';
import { openBatch } from './decode.ts';
import { batchOfFrame } from './frames.ts';
import { readTrailer } from './header.ts';
import { defaultBatchLimits } from './limits.ts';
import { decodeRecords } from './record-view.ts';
import { hasSameRecords } from './same-records.ts';
import { joinFrame, sealFrame } from './seal.ts';
import { BatchSlices } from './slices.ts';
import { validateProduced } from './validate.ts';

const baseOffset = 1_000;
const open = (bytes) => openBatch(bytes, { codecs: nodeCodecs });

function produced(values, codec) {
  const builder = new BatchBuilder();
  for (const [index, value] of values.entries())
    builder.append(undefined, new Uint8Array(50).fill(value), [], index % 2 === 0 ? 5_000 + index : undefined);
  return builder.build({ codec }, tableChecksum).bytes;
}

/** Returns the batch as a log stores it, after compaction has kept the records for which `kept` is true. */
async function stored(values, kept, codec) {
  const batch = validateProduced(produced(values, codec), defaultBatchLimits, tableChecksum);
  const leaderFields = { baseOffset, leaderEpoch: 3, appendTimeMs: 9_000 };
  const frame = joinFrame(sealFrame({ ...batch, lastOffsetDelta: values.length - 1 }, leaderFields, tableChecksum));
  const whole = open(batchOfFrame(frame, tableChecksum));
  if (kept.every(Boolean)) return whole;
  const keep = ({ offset }) => kept[offset - baseOffset];
  const thinned = await thinnedFrame(whole, readTrailer(frame, frame.length), keep, {
    codec: nodeCodecs.get(whole.header.compressionType),
    checksum: tableChecksum,
  });
  return open(batchOfFrame(thinned, tableChecksum));
}

const masks = fc.oneof(fc.array(fc.boolean(), { maxLength: 30 }), fc.array(fc.constant(true), { maxLength: 30 }));
const keptRecords = masks.filter((kept) => kept.includes(true));
const codecs = fc.constantFrom(undefined, nodeCodecs.get(2));

test('the slices of a batch have exactly its records from the start offset on, and end with their last record', async () => {
  const sizes = fc.integer({ min: 1, max: 12 });
  const property = fc.property(keptRecords, codecs, fc.nat(32), sizes, async (kept, codec, skipped, offsetsMax) => {
    const batch = await stored([...kept.keys()], kept, codec);
    const slices = new BatchSlices(batch, baseOffset + skipped);
    const records = [];
    while (!slices.isEmpty) {
      const { bytes, endOffset } = slices.take(offsetsMax);
      const slice = openBatch(bytes);
      const own = decodeRecords(slice);
      assert.deepEqual(
        [slice.baseOffset, slice.endOffset, endOffset],
        [own[0].offset, endOffset, own.at(-1).offset + 1],
      );
      assert.ok(endOffset - slice.baseOffset <= offsetsMax);
      assert.equal(slice.header.leaderEpoch, 3);
      records.push(...own);
    }
    const plain = ({ offset, value, timestampMs }) => [offset, value[0], timestampMs];
    const expected = decodeRecords(batch).filter(({ offset }) => offset >= baseOffset + skipped);
    assert.deepEqual(records.map(plain), expected.map(plain));
  });
  await fc.assert(property);
});

test('a produced batch equals a compacted one unless a remaining record differs', async () => {
  const property = fc.property(keptRecords, codecs, fc.nat(32), async (kept, codec, changed) => {
    const values = [...kept.keys()];
    const retry = open(produced(values.map((value) => (value === changed ? 255 : value))));
    const steps = hasSameRecords(await stored(values, kept, codec), retry);
    assert.equal(steps.next().value, kept[changed] !== true);
  });
  await fc.assert(property);
});
