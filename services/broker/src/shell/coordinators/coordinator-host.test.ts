import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Decision } from '@fleetmq/coordinator';
import { DomainError } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { CoordinatorHost, type HostOptions } from './coordinator-host.ts';

/** A state machine whose state is the list of its records. */
class Machine {
  readonly records: number[] = [];

  apply(record: number): void {
    this.records.push(record);
  }

  expire(): Decision<void, number>[] {
    return [];
  }
}

test('if part of a change is refused, nothing after it is stored, and the coordinator reloads', async () => {
  const log = { startOffset: 0, endOffset: 0 };
  const replica = {
    topic: 't',
    partition: 0,
    name: 't-0',
    config: { maxMessageBytes: 1_000 },
    state: { leader: { leaderEpoch: 1 } },
    openLog: () => log,
  };
  const refusedAt = 1;
  let asked = 0;
  const host = await CoordinatorHost.load<Machine, number>({
    kind: {
      topic: 't',
      idField: 'id',
      create: () => new Machine(),
      decode: () => undefined,
      encode: (record) => ({ key: Uint8Array.of(record), value: new Uint8Array(700) }),
    },
    leaderEpoch: 1,
    checksum: nodeChecksum,
    replica: replica as unknown as HostOptions<Machine, number>['replica'],
    producer: {
      appendBatch: (_, __, tell) => {
        if (asked++ === refusedAt) return tell(new DomainError('LIMIT_EXCEEDED', 'too much waits for the disk'));
        log.endOffset++;
        tell({ baseOffset: log.endOffset - 1 } as never);
      },
    },
    clock: { monotonicMs: () => 0 },
    moment: () => ({ nowMs: 0, wallMs: 0 }) as never,
  });
  await assert.rejects(
    host.call(() => ({ answer: undefined, records: [1, 2, 3] })),
    { code: 'LIMIT_EXCEEDED' },
  );
  assert.deepEqual([host.coordinator.records, log.endOffset, host.isCurrent], [[1], 1, false]);
});

test('a log whose tail is rolled back during loading, as on a full disk, is loaded again', async () => {
  const log = {
    startOffset: 0,
    endOffset: 3,
    async read() {
      this.endOffset = 0;
      return { bytes: new Uint8Array(0), nextOffset: 0 };
    },
  };
  const replica = { openLog: () => log, onReadFailure: () => undefined, errorForReaders: (error) => error };
  const options = { kind: { create: () => new Machine() }, replica, checksum: nodeChecksum };
  const loading = CoordinatorHost.load(options as unknown as HostOptions<Machine, number>);
  await assert.rejects(loading, { code: 'NOT_AVAILABLE', retriable: true });
});

test('barriers and idle records count as idle until a change, compaction or 4 MiB ends the run', async () => {
  const log = { startOffset: 0, endOffset: 0, compactedOffset: 0 };
  const leader = { leaderEpoch: 1, highWatermark: 0 };
  const host = await CoordinatorHost.load({
    kind: {
      create: () => new Machine(),
      encode: (record) => ({ key: Uint8Array.of(record), value: new Uint8Array(1_048_576) }),
      isIdle: ({ records }, record) => records.includes(record),
    },
    leaderEpoch: 1,
    checksum: nodeChecksum,
    replica: { config: { maxMessageBytes: 2_000_000 }, state: { leader }, log, openLog: () => log },
    producer: {
      appendBatch(_, __, tell) {
        leader.highWatermark = ++log.endOffset;
        tell({});
      },
    },
    clock: { monotonicMs: () => 0 },
    moment: () => ({ nowMs: 0 }),
  });
  const counts = [];
  for (const record of ['barrier', 1, 1, 2, 1, 2, 1, 2, 1, 'barrier']) {
    await (record === 'barrier' ? host.read(() => undefined) : host.call(() => ({ records: [record] })));
    counts.push(host.idleOffsets);
  }
  assert.deepEqual(counts, [1, 0, 1, 0, 1, 2, 3, 0, 1, 2]);
  log.compactedOffset = 9;
  assert.equal(host.idleOffsets, 1);
});

test("the leader's lease runs out during a pause, although the coordinator's timeouts do not advance", async () => {
  const log = { startOffset: 0, endOffset: 0 };
  const leader = { leaderEpoch: 1, highWatermark: 0 };
  let monotonicMs = 0;
  const host = await CoordinatorHost.load({
    kind: {
      create: () => new Machine(),
      encode: (record) => ({ key: Uint8Array.of(record), value: new Uint8Array(1) }),
      leaseMs: 2_000,
    },
    leaderEpoch: 1,
    checksum: nodeChecksum,
    replica: {
      config: { maxMessageBytes: 1_000 },
      state: { leader },
      log,
      openLog: () => log,
      acks: { wait: (_, { done }) => done(undefined) },
    },
    producer: {
      appendBatch(_, __, tell) {
        leader.highWatermark = ++log.endOffset;
        tell({});
      },
    },
    clock: { monotonicMs: () => monotonicMs },
    moment: () => ({ nowMs: 0 }),
  });
  await host.call(() => ({ records: [1] }));
  await host.call(() => ({ records: [] }));
  assert.equal(log.endOffset, 1);
  monotonicMs = 5_000;
  await host.call(() => ({ records: [] }));
  assert.equal(log.endOffset, 2);
});
