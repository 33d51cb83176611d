import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RefusedTopics } from './refused-topics.ts';

test('at the limit, the refusal that has gone unused for longest is forgotten', () => {
  const refused = new RefusedTopics();
  for (let i = 0; i < 10_000; i++) refused.add(`t${i}`, 'why');
  refused.reasonFor('t0');
  refused.add('new', 'why');
  assert.deepEqual(
    ['t0', 't1', 't2', 'new'].map((name) => refused.reasonFor(name)),
    ['why', undefined, 'why', 'why'],
  );
});
