/** A page's feeds on virtual time, with a gateway whose path changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromBinary } from '@bufbuild/protobuf';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ForeignError, pause } from '@fleetmq/shared';
import { TestTime } from '../testing/test-time.ts';
import { handlersOf, intercept } from './interceptor.ts';
import { StreamSharing } from './stream-sharing.ts';

for (const [name, fault, fallback] of [
  ['a blocking proxy', { refusal: new ForeignError('UNAUTHORIZED', 'HTTP 403') }, ['Subscribe', 'Subscribe']],
  ['a buffering proxy', { isBuffered: true }, ['poll']],
]) {
  test(`open feeds return to one stream within a minute after ${name} is gone`, async () => {
    const time = new TestTime();
    const open = new Map();
    let path = fault;
    async function* rawServerStream(method, request, { signal, onData }) {
      const { refusal, isBuffered } = path;
      if (refusal && method.name === 'OpenFeeds') throw refusal;
      const { maxWaitMs } = fromBinary(method.input, request);
      open.set(signal, maxWaitMs ? 'poll' : method.name);
      try {
        if (isBuffered) await pause(time.timers, maxWaitMs || 600_000, signal);
        do {
          signal.throwIfAborted();
          onData?.(5);
          yield new Uint8Array();
          if (!isBuffered) await pause(time.timers, maxWaitMs || 20_000, signal);
        } while (!maxWaitMs);
      } finally {
        open.delete(signal);
      }
    }
    const gateway = { address: 'gateway', rawServerStream, unary: async () => ({}) };
    const deps = { ports: time, open: handlersOf(gateway).stream, isCrowded: () => false, isLoading: () => false };
    const channel = intercept(gateway, new StreamSharing(gateway, deps).interceptor);
    const closing = new AbortController();
    async function follow() {
      const call = { signal: closing.signal };
      for (;;) await Array.fromAsync(channel.rawServerStream(ConsumerService.method.subscribe, new Uint8Array(), call));
    }
    const ended = [follow(), follow()].map((feed) => assert.rejects(feed, { code: 'CANCELLED' }));
    await time.pass(45_000);
    assert.deepEqual([...open.values()], fallback);
    path = {};
    await time.pass(60_000);
    assert.deepEqual([...open.values()], ['OpenFeeds']);
    closing.abort();
    await Promise.all([...ended, time.pass(0)]);
    assert.equal(open.size, 0);
  });
}
