import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { RawContext } from '@fleetmq/rpc';
import { ownCallValues } from '@fleetmq/security/gate';
import { DomainError, seededRandom } from '@fleetmq/shared';
import type { Upstreams } from '../routing/upstreams.ts';
import { produceStream } from './produce-stream.ts';

test('idle streams share one shutdown listener, which ends them all', async () => {
  const closing = new AbortController();
  const draining = closing.signal;
  const context = { draining, signal: new AbortController().signal, values: ownCallValues() } as RawContext;
  const upstreams = { onChange: () => () => undefined, stopped: new AbortController().signal } as unknown as Upstreams;
  const silent: AsyncIterable<Uint8Array> = {
    [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => undefined) }),
  };
  const window = { requestsMax: 1, bytesMax: 1 };
  const waiting = Array.from({ length: 100 }, () =>
    produceStream(upstreams, silent, context, window, seededRandom(1)).next(),
  );
  await setImmediate();
  assert.equal(getEventListeners(draining, 'abort').length, 1);
  closing.abort(new DomainError('SHUTTING_DOWN', 'the gateway closes'));
  for (const answer of waiting) await assert.rejects(answer, { code: 'SHUTTING_DOWN' });
});
