import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SharedLookups } from './shared-lookups.ts';

const at = (address) => [{ address, family: 4 }];

function resolver() {
  const calls = [];
  const lookups = new SharedLookups(() => {
    calls.push(Promise.withResolvers());
    return calls.at(-1).promise;
  });
  return { calls, lookups };
}

async function knowing(address) {
  const { calls, lookups } = resolver();
  const first = lookups.addressesOf('a');
  calls.shift().resolve(at(address));
  await first;
  calls.length = 0;
  return { calls, lookups };
}

test('callers share one lookup for each name', async () => {
  const { calls, lookups } = resolver();
  const results = ['a', 'a', 'b', 'a'].map((host) => lookups.addressesOf(host));
  assert.equal(calls.length, 2);
  calls[0].resolve(at('1'));
  calls[1].resolve(at('2'));
  assert.deepEqual(await Promise.all(results), ['1', '1', '2', '1'].map(at));
});

test('a slow lookup yields the last result, is not repeated, and still updates the address', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const { calls, lookups } = await knowing('1');
  for (let count = 0; count < 3; count++) {
    const result = lookups.addressesOf('a');
    t.mock.timers.tick(250);
    assert.deepEqual(await result, at('1'));
  }
  assert.equal(calls.length, 1);
  const joined = lookups.addressesOf('a');
  calls[0].resolve(at('2'));
  assert.deepEqual(await joined, at('2'));
});

test('the last result outlasts an unavailable resolver, but not a denial', async () => {
  const { calls, lookups } = await knowing('1');
  const failing = (code) => {
    const result = lookups.addressesOf('a');
    calls.at(-1).reject({ code });
    return result;
  };
  assert.deepEqual(await failing('EAI_AGAIN'), at('1'));
  await assert.rejects(failing('ENOTFOUND'), { code: 'ENOTFOUND' });
});
