import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { readTopicDetails } from './topic-details.ts';

const described = (name) => ({ topic: { name, partitions: [{ partition: 0, leaderId: 1 }] }, config: [] });

test('a refused lookup leaves out only its own details', async () => {
  const refuse = () => Promise.reject(new DomainError('UNAUTHORIZED', 'denied'));
  const admin = {
    topics: { describe: async (name) => (name === 'a' ? refuse() : described(name)) },
    listOffsets: refuse,
  };
  const { byName, problem } = await readTopicDetails(admin, [{ name: 'a' }, { name: 'b' }], { timeout: 30_000 });
  assert.deepEqual(Object.fromEntries(byName), { b: { kind: 'topic' } });
  assert.equal(problem, 'denied');
});

test('no lookup starts after 10 s, unless --timeout allows it', async (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  async function describe(name) {
    nowMs += 1_000;
    return described(name);
  }
  const admin = { topics: { describe }, listOffsets: async (refs) => refs.map((ref) => ({ ...ref, offset: 0 })) };
  const topics = Array.from({ length: 20 }, (_, index) => ({ name: `t${index}` }));
  const limited = await readTopicDetails(admin, topics, { timeout: 30_000 });
  assert.equal(limited.byName.size, 10);
  assert.match(limited.problem, /a longer --timeout/);
  const complete = await readTopicDetails(admin, topics, { timeout: 30_000, isTimeoutExplicit: true });
  assert.deepEqual([complete.byName.size, complete.problem], [20, undefined]);
});
