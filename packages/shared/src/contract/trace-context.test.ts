import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseTraceparent, traceHeadersOf } from './trace-context.ts';

const [traceId, spanId] = ['4bf92f3577b34da6a3ce929d0e0e4736', '00f067aa0ba902b7'];

test('a traceparent survives a round trip', () => {
  for (const flags of ['00', '01']) {
    const traceparent = `00-${traceId}-${spanId}-${flags}`;
    assert.deepEqual(traceHeadersOf(parseTraceparent(traceparent)), { traceparent });
  }
});

test('a later version may have more fields', () => {
  assert.deepEqual(parseTraceparent(`01-${traceId}-${spanId}-03-more`), { traceId, spanId, traceFlags: 3 });
});

test('an invalid traceparent counts as absent', () => {
  const invalid = [
    undefined,
    '',
    `ff-${traceId}-${spanId}-01`,
    `00-${traceId}-${spanId}-01-more`,
    `00-${traceId.toUpperCase()}-${spanId}-01`,
    `00-${'0'.repeat(32)}-${spanId}-01`,
    `00-${traceId}-${'0'.repeat(16)}-01`,
    `00-${traceId}-${spanId}`,
  ];
  for (const text of invalid) assert.equal(parseTraceparent(text), undefined, text);
});
