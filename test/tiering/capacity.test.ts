/**
 * Three brokers on small file systems take ten times their capacity into a tiered topic on SeaweedFS. Transactions commit
 * and abort throughout, while leaders are killed and a disk is replaced.
 */
import assert from 'node:assert/strict';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import { type Client, codec } from '@fleetmq/client/node';
import { claimSlot, missingRequirement, mountSmallDisk } from '@fleetmq/faults/chaos';
import { isDomainError, seededRandom } from '@fleetmq/shared';
import { s3Environment, seaweedSkip, startSeaweed } from '@fleetmq/shared/testing/seaweed';
import { testSeed } from '@fleetmq/shared/testing/seed';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { restore } from '../backup/cluster.ts';
import { javaSkip, runJava } from '../conformance/java/java.ts';
import { scrape } from '../metrics/testing/scrape.ts';

const topic = 'history';
const partitions = 3;
const diskMiB = 24;
const diskBytes = diskMiB * 2 ** 20;
const recordBytes = 16 * 1024;
const longWait = { timeoutMs: 180_000, intervalMs: 100, retryErrors: true };

/** Three producers whose transactions interleave on every partition. A record is noted as `PARTITION WRITER/NUMBER CRC`. */
class Writers {
  readonly transactions: { outcome: 'committed' | 'aborted' | 'unknown'; lines: string[] }[] = [];
  readonly #writers;
  #committedBytes = 0;

  constructor(client: Client) {
    this.#writers = ['a', 'b', 'c'].map((name, index) => ({
      name,
      producer: client.transactionalProducer({ transactionalId: name, compression: 'none' }),
      random: seededRandom(3 * testSeed + index),
      sent: 0,
    }));
  }

  /** Writes until the committed values alone would fill this many disks. */
  async fill(disks: number) {
    const writing = this.#writers.map(async (writer) => {
      while (this.#committedBytes < disks * diskBytes) await this.#transact(writer);
    });
    await Promise.all(writing);
  }

  async #transact(writer) {
    const { name, producer, random } = writer;
    const records = Array.from({ length: 1 + Math.floor(random.next() * 96) }, () => {
      const key = `${name}/${writer.sent++}`;
      return { topic, partition: Math.floor(random.next() * partitions), key, value: key.padEnd(recordBytes, key) };
    });
    const lines = records.map(lineOf);
    const abort = random.next() < 0.15 ? new Error('the writer aborts') : undefined;
    try {
      await producer.transaction(async (transaction) => {
        await transaction.send(records);
        if (abort) throw abort;
      });
      this.transactions.push({ outcome: 'committed', lines });
      this.#committedBytes += records.length * recordBytes;
    } catch (error) {
      // A send retries while a disk is full, so DISK_FULL means that offloading has stalled.
      if (error !== abort && (!isDomainError(error) || error.code === 'DISK_FULL')) throw error;
      this.transactions.push({ outcome: error.outcomeUnknown ? 'unknown' : 'aborted', lines });
    }
  }
}

const lineOf = ({ partition, key, value }) => `${partition} ${key} ${crc32(value)}`;

function readLines(client: Client) {
  const options = { from: 'earliest', until: 'end', isolation: 'committed', key: codec.string } as const;
  return Array.fromAsync(client.consumer({ topic, ...options }), lineOf);
}

/** Lines must have the same order wherever they agree up to `separator`. A diff of all lines would take minutes. */
function assertSameOrder(actual: string[], expected: string[], separator: string) {
  const [left, right] = [actual, expected].map((lines) =>
    lines.toSorted((a, b) => a.split(separator)[0].localeCompare(b.split(separator)[0])),
  );
  for (let index = 0; index < Math.max(left.length, right.length); index++) assert.equal(left[index], right[index]);
}

test(`a tiered topic outgrows its disks tenfold; seed ${testSeed}`, {
  skip: seaweedSkip() || javaSkip() || (await missingRequirement()),
}, async (t) => {
  Object.assign(process.env, s3Environment);
  await using seaweed = await startSeaweed();
  await using slot = await claimSlot();
  const diskOf = (id: number) => join(slot.folder, `broker-${id}`);
  for (const id of [1, 2, 3]) await mountSmallDisk(slot, diskOf(id), diskMiB);
  await seaweed.createBucket('tiered');
  const broker = (id: number) => [
    `--data.folder=${diskOf(id)}`,
    '--backup.url=s3://tiered',
    `--backup.s3.endpoint=${seaweed.endpoint}`,
    '--backup.interval-ms=200ms',
    '--broker.retention-check-ms=100ms',
    '--journal.checkpoint-bytes=1MiB',
    '--limits.disk-headroom-bytes=6MiB',
    '--groups.partitions=1',
    '--transactions.partitions=2',
  ];
  await using fleet = await startTestFleet({ controllers: 1, brokers: 3, flags: { broker }, inMemory: true });
  const { client, processes } = fleet;
  const config = { 'remote.storage.enable': 'true', 'local.retention.bytes': '1MiB', 'segment.bytes': '1MiB' };
  await client.admin.topics.create(topic, { partitions, replicationFactor: 3, config });
  const partitionsOf = async (name: string) => (await client.admin.topics.describe(name)).topic.partitions;
  const isInSync = async () => {
    const all = await Promise.all([topic, '__transactions'].map(partitionsOf));
    return all.flat().every(({ inSyncReplicas }) => inSyncReplicas.length === 3);
  };
  const writers = new Writers(client);

  /** Kills a partition's leader while transactions are open, and continues writing without it. */
  const killLeader = async (partition: number, disks: number) => {
    const { leaderId: leader } = (await partitionsOf(topic))[partition];
    const wanted = writers.transactions.length + 10;
    const kill = async () => {
      await waitFor('transactions', () => writers.transactions.length >= wanted, { ...longWait, intervalMs: 5 });
      await processes.kill('broker', leader);
    };
    await Promise.all([writers.fill(disks), kill()]);
    return leader;
  };
  const rejoin = async (id: number) => {
    await processes.restart('broker', id);
    await waitFor(`broker ${id} to be in sync`, isInSync, longWait);
  };

  await Promise.all([rejoin(await killLeader(0, 2)), writers.fill(3)]);
  await Promise.all([rejoin(await killLeader(1, 5)), writers.fill(6)]);
  const replaced = await killLeader(2, 8);

  await t.test('a replaced replica copies only the local part', async () => {
    for (const name of readdirSync(diskOf(replaced))) rmSync(join(diskOf(replaced), name), { recursive: true });
    await rejoin(replaced);
    const { sum } = await scrape(processes.member('broker', replaced).listeners.ops);
    const copied = sum('fleetmq_broker_replication_bytes_in_total');
    t.diagnostic(`the replaced broker copied ${copied} bytes`);
    assert.ok(copied > recordBytes && copied < diskBytes, `it copied ${copied} bytes`);
  });

  // The replaced broker then serves records that it never had.
  await client.admin.leaders.elect([{ topic, partition: 2, leaderId: replaced }]);
  await waitFor('its leadership', async () => (await partitionsOf(topic))[2].leaderId === replaced, longWait);
  await writers.fill(10);
  const lines = await readLines(client);

  await t.test('a native consumer reads every committed record once and in order', () => {
    const seen = new Set(lines);
    const committed = writers.transactions.filter(
      ({ outcome, lines: [first] }) => outcome === 'committed' || (outcome === 'unknown' && seen.has(first)),
    );
    t.diagnostic(
      `${committed.length} of ${writers.transactions.length} transactions committed ${lines.length} records`,
    );
    assertSameOrder(
      lines,
      committed.flatMap((each) => each.lines),
      '/',
    );
  });

  await t.test('a Java consumer reads the same', async () => {
    const { stdout, stderr, failure } = await runJava(slot.folder, 'Dump', [new URL(fleet.url).host, topic]);
    assert.equal(failure, undefined, stderr.slice(-4_000));
    assertSameOrder(stdout.trimEnd().split('\n'), lines, ' ');
  });

  await t.test('the topic is deleted, and restored onto the same disks', async () => {
    await client.admin.backup.sync();
    await client.admin.topics.delete(topic);
    assert.equal((await restore(client, { topic })).state, 'done');
    assertSameOrder(await readLines(client), lines, ' ');
  });
});
