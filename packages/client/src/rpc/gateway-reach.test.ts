import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GatewayReach } from './gateway-reach.ts';

const cases = [
  {
    name: 'another gateway reaches the broker',
    checks: [
      [[1], []],
      [[1], []],
    ],
    best: 1,
  },
  {
    name: 'another gateway reaches the controllers',
    checks: [
      [[0], [0], []],
      [[0], [0], []],
    ],
    best: 2,
  },
  {
    name: 'another gateway misses fewer brokers',
    checks: [
      [[1, 2], [2]],
      [[1, 2], [2]],
    ],
    best: 1,
  },
  {
    name: 'no gateway reaches the broker',
    checks: [
      [[1], [1]],
      [[1], [1]],
    ],
    best: 0,
  },
  {
    name: 'one gateway notices a failure first',
    checks: [
      [[1], []],
      [[1], [1]],
      [[1], []],
      [[], []],
    ],
    best: 0,
  },
  {
    name: 'the other gateway does not respond',
    checks: [
      [[1], undefined],
      [[1], undefined],
    ],
    best: 0,
  },
  {
    name: 'the current gateway does not respond',
    checks: [
      [undefined, [], [1]],
      [undefined, [], [1]],
    ],
    best: 0,
  },
  {
    name: 'each gateway misses another broker',
    checks: [
      [[1], [2]],
      [[1], [2]],
    ],
    best: 0,
  },
];

for (const { name, checks, best } of cases) {
  test(`the client ${best === 0 ? 'stays' : 'moves'} if ${name}`, () => {
    const reach = new GatewayReach();
    for (const reports of checks) reach.note(reports);
    assert.equal(reach.best(0), best);
  });
}

test('a lasting difference is confirmed once, and again after a failover', () => {
  const reach = new GatewayReach();
  const check = () => reach.note([[1], []]);
  assert.deepEqual([check(), check(), check()], [false, true, false]);
  reach.doubt();
  assert.deepEqual([check(), check()], [true, false]);
});

test('a detour lasts as long as the cut', () => {
  const reach = new GatewayReach();
  for (const _ of [1, 2]) reach.note([[0, 1], [2]]);
  assert.deepEqual([reach.detour(0, 1), reach.detour(0, 2), reach.detour(1, 2), reach.detour(0, 0)], [1, -1, 0, -1]);
  for (const _ of [1, 2]) reach.note([[], []]);
  assert.equal(reach.detour(0, 1), -1);
});
