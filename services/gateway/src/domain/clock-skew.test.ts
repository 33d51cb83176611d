import assert from 'node:assert/strict';
import { test } from 'node:test';
import { callerSkew, clockOffset, skewFindings } from './clock-skew.ts';

/** Each node is its clock's error and the duration of the call, at whose end it reads its clock. */
const clusters: [string, [number, number][], RegExp[]][] = [
  [
    'clocks within a second',
    [
      [0, 1],
      [900, 1],
      [400, 1],
    ],
    [],
  ],
  [
    'a slow call or a pause',
    [
      [0, 1],
      [0, 60_000],
      [0, 1],
    ],
    [],
  ],
  [
    'one clock behind',
    [
      [0, 1],
      [-3_000, 1],
      [0, 1],
    ],
    [/broker 2 is about 3 s behind that of broker 1, with which more/],
  ],
  [
    'two clocks that are wrong',
    [
      [7_200_000, 1],
      [-9_000, 1],
      [0, 1],
      [0, 1],
      [0, 1],
    ],
    [/broker 1 is about 2 h ahead/, /broker 2 .* behind/],
  ],
  [
    'no majority',
    [
      [0, 1],
      [5_000, 1],
    ],
    [/broker 1 .* behind .* either may be wrong/, /broker 2 .* ahead .* either/],
  ],
];

test('the clock that disagrees with the majority is named', () => {
  for (const [name, nodes, expected] of clusters) {
    const clocks = nodes.map(([errorMs, callMs], at) => clockOffset(`broker ${at + 1}`, callMs + errorMs, 0, callMs));
    const messages = skewFindings(clocks).map(({ message }) => message);
    assert.equal(messages.length, expected.length, name);
    for (const [at, pattern] of expected.entries()) assert.match(messages[at], pattern);
  }
});

test("a caller is told if its clock differs from the gateway's by over a minute", () => {
  const messageFor = (callerMs) => callerSkew('gateway a', 1e12, callerMs)?.message;
  assert.deepEqual([0, 1e12 - 60_000, 1e12 + 60_000].map(messageFor), [undefined, undefined, undefined]);
  assert.match(messageFor(1e12 + 7_200_000), /gateway a is about 2 h behind yours/);
});
