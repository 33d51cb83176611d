import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, silentLogger } from '@fleetmq/shared';
import { nodeClock, nodeRandom, nodeTimers } from '@fleetmq/shared/node';
import { Scrubber } from './scrubber.ts';

test('a failed read counts as corruption, unless the data directory is lost', async () => {
  for (const isLost of [false, true]) {
    const wasRead = Promise.withResolvers<void>();
    const read = async () => {
      wasRead.resolve();
      throw new DomainError('STORAGE_FAILED', 'cannot read the segment');
    };
    const replica = { log: { startOffset: 0, durableEndOffset: 1, read }, onReadFailure: () => undefined };
    let damageCount = 0;
    const scrubber = new Scrubber({
      partitions: { all: () => [replica] },
      clock: nodeClock,
      timers: { ...nodeTimers, after: (_, run) => nodeTimers.after(1, run) },
      random: nodeRandom,
      logger: silentLogger,
      bytesPerSecond: 1,
      roundMs: 3_600_000,
      storageLost: isLost ? AbortSignal.abort() : new AbortController().signal,
      onDamage: () => damageCount++,
    });
    scrubber.start();
    await wasRead.promise;
    await scrubber.stop();
    assert.equal(damageCount, isLost ? 0 : 1);
  }
});
