import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { createContextValues } from '@connectrpc/connect';
import { ownCallValues } from '@fleetmq/security/gate';
import { DomainError, LimitLog, MemoryBudget, silentLogger } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import { Budgets } from './budgets.ts';

const mib = 2 ** 20;

/** The memory for scoped tokens is full. A call without values counts as scoped. */
function start() {
  const time = new HandClock();
  const limits = { 'answer-bytes': 16 * mib, 'answer-patience-ms': 5_000 };
  const budgets = new Budgets({
    limits,
    ...time,
    memoryBudget: new MemoryBudget(),
    limitLog: new LimitLog(silentLogger, time.clock),
  });
  const unread = [1, 2, 3, 4].map(() => budgets.claimFor({ connection: {}, values: createContextValues() }));
  for (const claim of unread) assert.ok(claim.reserve(3 * mib));
  const events = [];
  function read({ values = createContextValues(), signal = new AbortController().signal } = {}) {
    const call = { connection: {}, values, signal, adopt: ({ bytes }) => events.push(`adopted ${bytes / mib}`) };
    return budgets.read(call, async () => {
      events.push('read');
      return { pieces: [new Uint8Array(2 * mib)], release: () => events.push('freed') };
    });
  }
  return { time, budgets, unread, events, read };
}

test('a response that does not fit is freed, and read again once there is memory', async () => {
  const { time, budgets, unread, events, read } = start();
  const reading = read();
  await settle();
  assert.deepEqual([events, budgets.bytes], [['read', 'freed'], 12 * mib]);
  unread[0].release();
  time.moveTo(1);
  await reading;
  assert.deepEqual([events, budgets.bytes], [['read', 'freed', 'read', 'adopted 2'], 11 * mib]);
});

test('a backend is served while scoped callers wait, and a wait ends with its call', async () => {
  const { events, read } = start();
  const leaving = new AbortController();
  const reading = read({ signal: leaving.signal });
  await settle();
  await read({ values: ownCallValues() });
  leaving.abort(new DomainError('CANCELLED', 'the caller has left'));
  await assert.rejects(reading, { code: 'CANCELLED' });
  assert.deepEqual(events, ['read', 'freed', 'read', 'adopted 2']);
});
