import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { PartitionProgress } from '../progress.ts';
import type { PartitionOffset } from './calls.ts';
import type { HeldPartition } from './commits.ts';
import { TransactedPosition } from './transacted.ts';

const transaction = { transactionalId: 't', producerId: 1n, producerEpoch: 1 };

/**
 * Creates a member that owns partitions 0 and 1, both from offset 10. `log` records the committed partitions and
 * offsets, and the error that aborted the reader.
 */
function start(refusal?: DomainError) {
  const log: string[] = [];
  const held = new Map<string, HeldPartition>();
  const entries = [0, 1].map((partition): HeldPartition => {
    const progress = new PartitionProgress('in', partition, 10);
    progress.skipTo(100);
    const ref = { topic: 'in', partition };
    const entry = {
      ref,
      progress,
      placed: Promise.resolve(),
      committed: 10,
      begin: -1,
      named: -1,
      isLeaving: false,
      isRefused: false,
    };
    held.set(`in-${partition}`, entry);
    return entry;
  });
  const calls = {
    commit: (_: unknown, offsets: readonly PartitionOffset[]) => {
      log.push(offsets.map(({ partition, offset }) => `${partition}:${offset}`).join(' '));
      return refusal === undefined ? Promise.resolve([]) : Promise.reject(refusal);
    },
  };
  const reader = {
    pulls: 1,
    abort: (reason: unknown) => void log.push((reason as DomainError).code),
    move: (progress: PartitionProgress, offset: number) => progress.moveTo(offset),
  };
  const member = { ref: { memberId: 'm', memberEpoch: 1 }, beat: () => undefined };
  const position = new TransactedPosition(calls, member, held, reader);
  const [first, second] = entries.map(({ progress }) => progress) as [PartitionProgress, PartitionProgress];
  return { position, log, held, entries, reader, first, second };
}

test('a transaction commits the records delivered since the previous one, and sends nothing if there are none', async () => {
  const { position, log, first, second } = start();
  for (const [one, other] of [
    [20, 10],
    [30, 15],
    [30, 15],
  ] as const) {
    first.deliver(one);
    second.deliver(other);
    position.begin();
    assert.throws(() => position.begin(), { code: 'INVALID_REQUEST' });
    await position.commitIn(transaction, {});
    position.end('committed');
  }
  assert.deepEqual(log, ['0:20', '0:30 1:15']);
});

test('the records of a failed transaction are redelivered, and cannot be reused without reading them again', async () => {
  const { position, log, reader, first, second } = start(new DomainError('UNKNOWN_MEMBER', 'gone'));
  first.deliver(20);
  position.begin();
  await assert.rejects(position.commitIn(transaction, {}), { code: 'STALE_EPOCH' });
  position.end('aborted');
  position.end('committed');
  assert.deepEqual([first.position, second.position], [10, 10]);
  position.begin();
  await assert.rejects(position.commitIn(transaction, {}), { code: 'INVALID_REQUEST' });
  position.end('aborted');
  reader.pulls++;
  position.begin();
  await position.commitIn(transaction, {});
  assert.deepEqual(log, ['0:20']);
});

test('losing a partition fails the transaction only if it had delivered, uncommitted records', async () => {
  const { position, held, entries, reader, first, second } = start();
  first.deliver(20, 0);
  position.noteGone(entries);
  position.begin();
  await position.commitIn(transaction, {});
  position.end('committed');

  second.deliver(20);
  position.noteGone(entries.slice(1));
  held.delete('in-1');
  position.begin();
  await assert.rejects(position.commitIn(transaction, {}), { code: 'STALE_EPOCH' });
  position.end('aborted');
  reader.pulls++;
  position.begin();
  await position.commitIn(transaction, {});
});

test('partitions wait for a transaction to end, and an unknown outcome aborts the reader', async () => {
  const { position, log, first } = start();
  await position.ended();
  first.deliver(20);
  position.begin();
  let hasEnded = false;
  const ended = position.ended().then(() => {
    hasEnded = true;
  });
  await position.commitIn(transaction, {});
  assert.equal(hasEnded, false);
  position.end('unknown');
  await ended;
  assert.deepEqual(log, ['0:20', 'TIMEOUT']);
});
