import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tableChecksum } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { nodeCodecs } from './codecs/node.ts';
import { BatchBuilder, decodeRecords, defaultBatchLimits, halveBatch, openBatch, validateProduced } from './index.ts';

test('splitting a batch preserves record order, and gives each half its own header and about half of the bytes', async () => {
  const records = fc.array(
    fc.record({ value: fc.uint8Array({ maxLength: 300 }), timestampMs: fc.integer({ min: 1, max: 2 ** 40 }) }),
    { minLength: 1, maxLength: 30 },
  );
  await fc.assert(
    fc.property(records, fc.constantFrom(0, 1, 2, 3), (input, codecId) => {
      const builder = new BatchBuilder();
      for (const { value, timestampMs } of input) builder.append(undefined, value, undefined, timestampMs);
      const codec = nodeCodecs.get(codecId);
      const options = codec === undefined ? {} : { codec };
      const whole = builder.build(options, tableChecksum).bytes;
      const halves = halveBatch(whole, nodeCodecs);
      if (input.length === 1) {
        assert.equal(halves, undefined);
        return;
      }
      assert.ok(halves !== undefined);
      const read = halves.flatMap((half) => {
        const batch = half.build(options, tableChecksum).bytes;
        const { recordCount, maxTimestampMs } = validateProduced(batch, defaultBatchLimits, tableChecksum);
        const inside = decodeRecords(openBatch(batch, { codecs: nodeCodecs }));
        assert.deepEqual([half.recordCount, recordCount], [inside.length, inside.length]);
        assert.equal(maxTimestampMs, Math.max(...inside.map(({ timestampMs }) => timestampMs)));
        return inside;
      });
      assert.deepEqual(
        read.map(({ value, timestampMs }) => ({ value: new Uint8Array(value ?? []), timestampMs })),
        input.map(({ value, timestampMs }) => ({ value, timestampMs })),
      );
      const longest = Math.max(...input.map(({ value }) => value.length)) + 20;
      assert.ok(Math.abs(halves[0].byteLength - halves[1].byteLength) <= 2 * longest);
    }),
  );
});
