import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StalledReassignments } from './stalled-reassignments.ts';

/** Returns the message at each reading. They are 5 s apart, and give the remaining bytes. */
function messagesOf(remaining: readonly number[], targetState = 'active'): string[] {
  const image = {
    movingPartitions: () => [{ move: { reassignmentId: 'r', sourceReplicas: [1], targetReplicas: [2] } }],
    broker: () => ({ state: targetState }),
    reassignment: () => ({ bytesPerSecondMax: 1_024 }),
  };
  const stalled = new StalledReassignments();
  return remaining.map((bytes, at) => {
    const progress = { copiedBytes: 1_000 * at, totalBytes: 1_000 * at + bytes };
    return stalled.findings(image as never, () => progress, at * 5_000)[0]?.message ?? '';
  });
}

test('a reassignment is stalled while its remaining bytes do not shrink', () => {
  for (const [name, remaining, expected] of [
    ['slow progress', [99, 98, 97, 96, 95, 94], '......'],
    ['writes outpace the copy', [10, 20, 30, 40, 50, 60], '....!!'],
    ['no progress', [10, 10, 10, 10, 10], '....!'],
    ['the writes end', [10, 20, 30, 40, 50, 48, 46, 44], '....!!..'],
    ['a small burst', [90, 80, 70, 60, 75, 65, 55], '.......'],
  ] as const) {
    assert.equal(
      messagesOf(remaining)
        .map((message) => (message === '' ? '.' : '!'))
        .join(''),
      expected,
      name,
    );
  }
  assert.match(messagesOf([1, 2, 3, 4, 5])[4], /throttle of 1024 bytes per second/);
});

test('a target that is down is named', () => {
  assert.match(messagesOf([10], 'fenced')[0], /target broker 2 is down/);
});
