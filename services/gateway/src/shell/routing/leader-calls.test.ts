import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { callLeaders } from './leader-calls.ts';

/** Returns the error of a call whose first attempt is refused by the leader, and whose second times out. */
async function errorOf(isWrite) {
  let attempts = 0;
  const upstreams = {
    clock: { monotonicMs: () => attempts },
    lookFor() {},
    beforeRetry() {},
    onChange: () => () => undefined,
    locate: () => ({ kind: 'leader', leader: { url: 'leader' } }),
  };
  const [error] = await callLeaders(upstreams, {
    parts: [{ topic: 't', partition: 0 }],
    isWrite,
    retryMs: 2,
    attemptMs: 2,
    signal: new AbortController().signal,
    denial() {},
    isSafe: () => true,
    refuse: (_, refusal) => refusal,
    async send() {
      if (++attempts === 1) return [{ code: 'NOT_AVAILABLE', message: 'refused', content: new Uint8Array() }];
      throw new DomainError('TIMEOUT', 'no response', { outcomeUnknown: true });
    },
  });
  return error.message;
}

test("a read that times out reports the leader's earlier reason, but a write reports why its outcome is unknown", async () => {
  assert.match(await errorOf(false), /\(refused\)/);
  assert.match(await errorOf(true), /no response; the outcome is unknown/);
});
