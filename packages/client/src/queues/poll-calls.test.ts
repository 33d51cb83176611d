import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { PollJobsRequestSchema, PollJobsResponseSchema } from '@fleetmq/gen/client/queue';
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
    const calls = new PollCalls({ metadata, clientId: 'test', queue: 'jobs', workerId: 'w', signal, onOutage });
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

for (const [name, limitSeconds, expected] of [
  ['waits longer', 60, [10, 25, 25]],
  ['returns to short waits behind a proxy that ends long ones', 15, [10, 25, 10, 10]],
]) {
  test(`an idle worker ${name}`, async () => {
    const time = new TestTime();
    const waits = [];
    const rawUnary = async (_method, request) => {
      waits.push(Number(fromBinary(PollJobsRequestSchema, request).maxWait.seconds));
      if (waits.at(-1) > limitSeconds) throw new DomainError('NOT_AVAILABLE', 'gateway timeout');
      return toBinary(PollJobsResponseSchema, create(PollJobsResponseSchema, { coordinatorId: 1 }));
    };
    const pool = createChannelPool((address) => ({ address, rawUnary }));
    const entrance = { kind: 'gateway', urls: ['fake'] };
    const metadata = new Metadata({ entrance, pool, ports: time, clientId: 'test', timeoutMs: 1000 });
    const { signal } = new AbortController();
    const calls = new PollCalls({
      metadata,
      clientId: 'test',
      queue: 'jobs',
      workerId: 'w',
      signal,
      onOutage: assert.fail,
    });
    for (const requestId of [1, 2, 3]) {
      const polled = calls.poll({ requestId, reports: [], maxJobs: 1, maxWaitMs: 10_000, stopsWaiting: false });
      await time.pass(5_000);
      await polled;
    }
    assert.deepEqual(waits, expected);
  });
}
