import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EndCheck, type EndCheckOptions } from './end-check.ts';

const cases = [
  { name: 'still leads in the same epoch', isNewest: true, leader: { leaderEpoch: 4 }, code: undefined },
  { name: 'has been re-elected', isNewest: true, leader: { leaderEpoch: 6 }, code: 'NOT_AVAILABLE' },
  { name: 'is no longer the leader', isNewest: true, leader: undefined, code: 'NOT_AVAILABLE' },
  { name: 'cannot reach a controller', isNewest: false, leader: { leaderEpoch: 4 }, code: 'NOT_AVAILABLE' },
];

for (const { name, isNewest, leader, code } of cases) {
  test(`P9: a log end seen in epoch 4 by a broker that then ${name}: ${code ?? 'confirmed'}`, async () => {
    const state: { leader: typeof leader } = { leader: { leaderEpoch: 4 } };
    let questions = 0;
    const reach = async (): Promise<boolean> => {
      questions++;
      state.leader = await Promise.resolve(leader);
      return isNewest;
    };
    const partitions = { byName: () => ({ state }) } as unknown as EndCheckOptions['partitions'];
    const check = new EndCheck({ partitions, latest: { reach } });
    for (const partition of [0, 1]) assert.equal((await check.doubt({ topic: 't', partition }, 4))?.code, code);
    assert.equal(questions, 1);
  });
}
