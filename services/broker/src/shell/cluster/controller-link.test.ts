import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, silentLogger } from '@fleetmq/shared';
import { nodeClock, nodeTimers } from '@fleetmq/shared/node';
import { TestFleet } from '../../testing/fleet.ts';
import { ControllerLink, type ControllerLinkOptions } from './controller-link.ts';

test('every partition under reassignment is reported to the controllers, however many there are', async () => {
  const count = 2_500;
  const told = new Set<number>();
  const due: (() => void)[] = [];
  const answers = { brokerEpoch: 1n, metadataVersion: 1n, errorCode: 0 };
  await using link = new ControllerLink({
    calls: {
      unary: async (_: unknown, { moving = [] }: { moving?: { partition: number }[] }) => {
        for (const { partition } of moving) told.add(partition);
        return answers;
      },
    },
    watch: { version: 1, stamp: 0 },
    clock: nodeClock,
    timers: { after: (_: number, run: () => void) => ({ cancel: () => undefined, at: due.push(run) }) },
    logger: silentLogger,
    failures: () => [],
    logEnds: () => [],
    onStateChange: () => undefined,
    moves: () =>
      Array.from({ length: count }, (_, partition) => ({ topicId: 't', partition, copiedBytes: 0, totalBytes: 1 })),
  } as unknown as ControllerLinkOptions);
  await link.register('', [], new AbortController().signal);
  link.start();
  for (let beat = 0; beat < 3; beat++) {
    due.shift()?.();
    while (due.length === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  assert.equal(told.size, count);
});

test('a broker that stops together with the controllers does not wait for them', async () => {
  await using fleet = await TestFleet.start([]);
  await fleet.startBroker(1, { broker: { 'drain-ms': 600_000 } });
  await fleet.controller[Symbol.asyncDispose]();
  await fleet.stopBroker(1);
});

test('P14: a broker that another process has replaced stops leading without waiting for the drain timeout', async () => {
  const replaced = new DomainError('STALE_BROKER_EPOCH', 'planted');
  let wasStopped = false;
  await using link = new ControllerLink({
    calls: {
      unary: async (method: { readonly localName: string }) => {
        if (method.localName === 'heartbeatBroker') throw replaced;
        return { brokerEpoch: 1n, metadataVersion: 1n, errorCode: 0 };
      },
    },
    watch: { version: 1, stamp: 0 },
    clock: nodeClock,
    timers: nodeTimers,
    logger: silentLogger,
    heartbeatMs: 10,
    failures: () => [],
    logEnds: () => [],
    moves: () => [],
    onStateChange: () => undefined,
    onEnded: () => {
      wasStopped = true;
    },
  } as unknown as ControllerLinkOptions);
  await link.register('', [], new AbortController().signal);
  // The registration ends during the first drain, and has already ended before the second.
  assert.equal(await link.drain(600_000), 'registration ended');
  assert.ok(wasStopped);
  assert.equal(await link.drain(600_000), 'registration ended');
});

test('P25: a lost heartbeat is retried immediately, so a single loss does not expire the session', async () => {
  let nowMs = 0;
  let tookMs = 100;
  const due: { delayMs: number; run: () => void }[] = [];
  await using link = new ControllerLink({
    calls: {
      unary: async (method: { readonly localName: string }) => {
        if (method.localName === 'registerBroker') return { brokerEpoch: 1n, metadataVersion: 1n, errorCode: 0 };
        nowMs += tookMs;
        throw new DomainError('NOT_AVAILABLE', 'planted');
      },
    },
    watch: { version: 1, stamp: 0 },
    clock: { monotonicMs: () => nowMs },
    timers: {
      after: (delayMs: number, run: () => void) => ({ cancel: () => undefined, at: due.push({ delayMs, run }) }),
    },
    logger: silentLogger,
    heartbeatMs: 500,
    failures: () => [],
    logEnds: () => [],
    moves: () => [],
    onStateChange: () => undefined,
  } as unknown as ControllerLinkOptions);
  await link.register('', [], new AbortController().signal);
  link.start();
  const delays: number[] = [];
  for (tookMs of [100, 2_000]) {
    due.shift()?.run();
    while (due.length === 0) await new Promise((resolve) => setImmediate(resolve));
    delays.push(due[0]?.delayMs ?? -1);
  }
  assert.deepEqual(delays, [400, 0]);
});
