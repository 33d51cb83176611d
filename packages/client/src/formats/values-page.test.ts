import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { ValuesPage } from './values-page.ts';

test('pages stay within their limit, and together hold the newest value of each key in order', async () => {
  const written = fc.record({
    keyBytes: fc.uint8Array({ maxLength: 2, max: 3 }),
    valueBytes: fc.constantFrom(new Uint8Array(1000), undefined),
  });
  await fc.assert(
    fc.property(fc.array(written, { maxLength: 80, size: 'max' }), fc.nat(8000), (writes, bytesMax) => {
      const records = writes.map((fields, offset) => ({
        ...fields,
        offset,
        partition: 0,
        timestampMs: 1,
        headers: [],
      }));
      const listed = [];
      for (let from = ''; from !== undefined;) {
        const page = new ValuesPage({ from, bytesMax });
        for (const record of records) page.apply(record);
        assert.ok(page.records().length <= Math.max(1, bytesMax / 1000));
        listed.push(...page.records());
        from = page.next;
      }
      const newest = [...new Map(records.map((record) => [record.keyBytes.join(), record])).values()];
      const expected = newest
        .filter(({ valueBytes }) => valueBytes)
        .sort((a, b) => Buffer.compare(a.keyBytes, b.keyBytes));
      assert.deepEqual(listed, expected);
    }),
  );
});
