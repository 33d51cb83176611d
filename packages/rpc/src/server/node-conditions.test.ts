import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crashingGateways } from './node-conditions.ts';

test('a gateway keeps crashing if three incarnations in a row end without a last report', () => {
  for (const [name, runs, expected] of [
    [
      'three crashes',
      [
        [0, 1],
        [2, 3],
        [4, 5],
        [6, 7],
      ],
      1,
    ],
    [
      'two crashes',
      [
        [0, 1],
        [2, 3],
        [4, 5],
      ],
      0,
    ],
    [
      'an orderly restart in between',
      [
        [0, 1],
        [2, 3, true],
        [4, 5],
        [6, 7],
      ],
      0,
    ],
    [
      'an orderly stop at the end',
      [
        [0, 1],
        [2, 3],
        [4, 5],
        [6, 7, true],
      ],
      0,
    ],
    [
      'gateways that share a name',
      [
        [0, 9],
        [1, 9],
        [2, 9],
        [3, 9],
      ],
      0,
    ],
  ] as const) {
    const reports = runs.map(([firstAtMs, atMs, stopping = false]) => ({
      report: { subject: 'gateway a', stopping },
      firstAtMs,
      atMs,
    }));
    assert.equal(crashingGateways(reports as never).length, expected, name);
  }
});
