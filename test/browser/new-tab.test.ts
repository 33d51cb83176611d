import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newTab } from './testing/new-tab.ts';

test('a tab that never opens is replaced, and a browser that opens none fails the test', async (t) => {
  const logged = t.mock.method(console, 'error', () => undefined);
  const blank = {};
  const hang = () => new Promise(() => undefined);

  const newPage = t.mock.fn(async () => blank, hang, { times: 2 });
  assert.equal(await newTab({ newPage }, {}, 10), blank);
  assert.equal(logged.mock.callCount(), 2);

  await assert.rejects(newTab({ newPage: hang }, {}, 10), /has not opened a tab in 3 attempts/);
});
