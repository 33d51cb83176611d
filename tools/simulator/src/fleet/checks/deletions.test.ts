import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Replica } from '@fleetmq/broker/sim';
import { MemoryDisk } from '@fleetmq/log/testing';
import type { BrokerSeat } from '../broker-seat.ts';
import { type FleetWorld, topicName } from '../world.ts';
import { Deletions } from './deletions.ts';

const unknown = Number.POSITIVE_INFINITY;
const cases = [
  { name: 'were created long before their append', madeAtMs: 31_000, goneAtMs: 76_001, isRight: true },
  { name: 'were created long before, but are still too young', madeAtMs: 31_000, goneAtMs: 76_000, isRight: false },
  { name: 'have no known time, and may be too young', madeAtMs: unknown, goneAtMs: 84_000, isRight: false },
  { name: 'have no known time, and may be old enough', madeAtMs: unknown, goneAtMs: 84_001, isRight: true },
];

for (const { name, madeAtMs, goneAtMs, isRight } of cases) {
  test(`retention of 45 s ${isRight ? 'may' : 'may not'} delete records, appended at 59 s, that ${name}`, () => {
    const time = { nowMs: 59_000, suspendedMs: 0 };
    const seed = { cleanup: 'age', retentionMs: 45_000, changes: [] };
    const deletions = new Deletions({ seed, scheduler: { time } } as unknown as FleetWorld, () => []);
    const replica = { topic: topicName, partition: 0, log: { startOffset: 10 } } as Replica;
    deletions.appended(replica, 10);
    deletions.committed(replica, 10);
    time.nowMs = goneAtMs;
    const seat = { memory: new MemoryDisk(), isDamaged: false } as BrokerSeat;
    const wrong = deletions.wrongStart(replica, seat, { madeAtMs: () => madeAtMs });
    assert.equal(wrong === undefined, isRight, wrong);
  });
}
