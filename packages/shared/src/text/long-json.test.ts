import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { encodeJson, longJsonLength } from './long-json.ts';

test('the pieces mean what JSON.stringify writes, and a long string is one buffer', async () => {
  const long = fc
    .string({ unit: 'binary', minLength: 1 })
    .map((text) => `x${text}`.repeat(longJsonLength / text.length + 1));
  await fc.assert(
    fc.property(fc.jsonValue(), long, (other, text) => {
      const value = { other, items: [{ text }, text] };
      const pieces = encodeJson(value);
      assert.equal(JSON.stringify(JSON.parse(Buffer.concat(pieces))), JSON.stringify(value));
      assert.equal(pieces.length, 5);
    }),
    { numRuns: 20 },
  );
});
