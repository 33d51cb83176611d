/** Topics with old records in tiered storage, and faults for the store of a cluster in this process. */
import { readFileSync, writeFileSync } from 'node:fs';
import { mock } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import type { Fleet } from '@fleetmq/testkit';
import { DirectoryStore } from '../../../services/broker/src/stores/directory-store.ts';
import { scrape } from '../../metrics/testing/scrape.ts';
import { remoteObjects, startTiered, tiered } from '../cluster.ts';

/** With chunks this small, the backup holds back no segment that `createOld` waits for. */
export const startCluster = (directory: string, brokers = 1) =>
  startTiered(directory, { brokers, topics: {}, broker: { 'backup.chunk-bytes': '4 KiB' } });

/**
 * Creates a topic whose first `old` partitions have the same records, most of them remote, and whose last partition is
 * empty. Every third transaction is aborted. Nothing has been read, so the broker has nothing cached.
 */
export async function createOld({ client }: Fleet, topic: string, { old = 1, timeOf = (index: number) => index } = {}) {
  await client.admin.topics.create(topic, { partitions: old + 1, config: tiered });
  await using producer = client.transactionalProducer({ transactionalId: topic, compression: 'none' });
  const startMs = Date.now() - 3_600_000;
  const all = Array.from({ length: 15 }, (_, index) => ({
    offset: 2 * index,
    timestampMs: startMs + 1000 * timeOf(index),
    value: `${topic} ${index}`.padEnd(3000, '.'),
    isAborted: index % 3 === 1,
  }));
  const abort = new Error('abort');
  for (const { value, timestampMs, isAborted } of all) {
    await producer
      .transaction(async (transaction) => {
        await transaction.send(
          Array.from({ length: old }, (_, partition) => ({ topic, partition, value, timestamp: timestampMs })),
        );
        if (isAborted) throw abort;
      })
      .catch((error) => error === abort || Promise.reject(error));
  }
  await waitFor(`the eviction of ${topic}`, async () => {
    const ends = await client.admin.listOffsets(topic, 'latest', { sizes: true, isolation: 'committed' });
    return ends.slice(0, old).every(({ offset, sizeBytes }) => offset === 30 && sizeBytes <= 8192);
  });
  return { all, committed: all.filter(({ isAborted }) => !isAborted) };
}

/** Makes the calls for remote logs fail or hang until it is disposed. `directories` are those that were called. */
export function breakStore(kind: 'is down' | 'hangs') {
  const repaired = Promise.withResolvers<void>();
  const directories = new Set<string>();
  const mocks = ['get', 'list', 'put'].map((name) => {
    const original = DirectoryStore.prototype[name];
    return mock.method(DirectoryStore.prototype, name, async function (key, ...rest) {
      const directory = /\/remote\/([^/]+)\//.exec(key)?.[1];
      if (directory !== undefined) {
        directories.add(directory);
        if (kind === 'is down') throw new DomainError('BACKUP_STORE_FAILED', 'the store is switched off');
        await repaired.promise;
      }
      return original.call(this, key, ...rest);
    });
  });
  return {
    directories,
    [Symbol.dispose]() {
      for (const each of mocks.splice(0)) each.mock.restore();
      repaired.resolve();
    },
  };
}

/** Flips a bit in the remote copy of a value. */
export function corrupt(directory: string, value: string): void {
  for (const path of remoteObjects(directory)) {
    const bytes = readFileSync(path);
    if (!bytes.includes(value)) continue;
    bytes[bytes.indexOf(value) + 100] ^= 1;
    writeFileSync(path, bytes);
  }
}

export const brokerMetrics = (fleet: Fleet) => scrape(fleet.broker(1).member.listeners.ops);
