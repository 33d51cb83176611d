import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { createChannelPool } from '../rpc/channel.ts';
import { Metadata } from '../rpc/metadata.ts';
import { TestTime } from '../testing/test-time.ts';
import { PollCalls } from './poll-calls.ts';

for (const [code, options] of [
  ['NOT_AVAILABLE', {}],
  ['LIMIT_EXCEEDED', { retryAfterMs: 3_600_000 }],
]) {
  test(`retries a request unchanged through a minute of ${code}, and reports the outage`, async () => {
    const time = new TestTime();
    const [requests, outages] = [new Set(), []];
    const rawUnary = (_method, request) => {
      requests.add(request.join());
      const isDown = time.clock.monotonicMs() < 60_000;
      return isDown ? Promise.reject(new DomainError(code, 'not now', options)) : Promise.resolve(new Uint8Array());
    };
    const pool = createChannelPool((address) => ({ address, rawUnary }));
    const entrance = { kind: 'gateway', urls: ['fake'] };
    const metadata = new Metadata({ entrance, pool, ports: time, clientId: 'test', timeoutMs: 1000 });
    const { signal } = new AbortController();
    const onOutage = (error) => outages.push(error.code);
    const calls = new PollCalls({ metadata, clientId: 'test', queue: 'jobs', signal, onOutage });
    let polled: unknown;
    void calls.poll({ requestId: 1, reports: [], maxJobs: 1, maxWaitMs: 0, stopsWaiting: false }).then((result) => {
      polled = result;
    });
    await time.pass(70_000);
    assert.equal(polled.isRetry, true);
    assert.ok(polled.sentAtMs >= 60_000);
    assert.deepEqual([requests.size, outages[0]], [1, code]);
  });
}
