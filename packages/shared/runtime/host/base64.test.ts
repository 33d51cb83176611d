import './base64.ts';
import assert from 'node:assert/strict';
import { test } from 'node:test';

test('both alphabets, with and without padding, also for a view', () => {
  const bytes = Uint8Array.of(0, 0xfb, 0xff, 0xfe);
  const encode = (options) => [1, 2, 3, 4].map((end) => bytes.subarray(1, end).toBase64(options));
  assert.deepEqual(encode(), ['', '+w==', '+/8=', '+//+']);
  assert.deepEqual(encode({ omitPadding: true }), ['', '+w', '+/8', '+//+']);
  assert.deepEqual(encode({ alphabet: 'base64url' }), ['', '-w==', '-_8=', '-__-']);
  assert.deepEqual(encode({ alphabet: 'base64url', omitPadding: true }), ['', '-w', '-_8', '-__-']);
});
