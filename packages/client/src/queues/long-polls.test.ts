import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { createChannelPool } from '../rpc/channel.ts';
import { Metadata } from '../rpc/metadata.ts';
import { TestTime } from '../testing/test-time.ts';
import { longPollsOf } from './long-polls.ts';

test('behind a proxy that blocks ShareWaits, requests soon wait in calls of their own', async () => {
  const time = new TestTime();
  const unary = () => Promise.reject(new DomainError('NOT_AVAILABLE', 'HTTP 404'));
  const pool = createChannelPool((address) => ({ address, unary }));
  const entrance = { kind: 'gateway', urls: ['fake'] };
  const metadata = new Metadata({ entrance, pool, ports: time, clientId: 'test', timeoutMs: 1000 });
  const polls = longPollsOf({ metadata, clientId: 'test', later: queueMicrotask });
  polls.noteCoordinator('q', { brokerId: 1 });
  const { signal } = new AbortController();
  const poll = { queue: 'q', signal, ownCallsMax: 0, encode() {}, send: (mayWait) => mayWait, isEmpty: () => false };
  const waited = [];
  for (let count = 0; count < 5; count++) waited.push(await polls.run(poll));
  assert.deepEqual(waited, [false, false, false, true, true]);
});
