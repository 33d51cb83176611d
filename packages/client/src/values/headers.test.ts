import assert from 'node:assert/strict';
import { test } from 'node:test';
import { headerBytes, headerText } from './serde.ts';

test('a header is read by its exact name, and the last of a repeated name wins', () => {
  const pairs = [
    ['city', 'Oslo'],
    ['empty', ''],
    ['city', 'Zürich'],
    ['binary', [0xff, 0x41]],
  ];
  const record = { headers: pairs.map(([key, value]) => ({ key, value: Buffer.from(value) })) };
  assert.deepEqual(
    ['city', 'empty', 'binary', 'City', 'constructor'].map((name) => headerText(record, name)),
    ['Zürich', '', '\ufffdA', undefined, undefined],
  );
  assert.deepEqual([...headerBytes(record, 'binary')], [0xff, 0x41]);
  assert.equal(headerBytes({ headers: [] }, 'city'), undefined);
});
