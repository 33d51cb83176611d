import assert from 'node:assert/strict';
import { mkdir, readdir } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { type BrokerId, type Disk, type Logger, silentLogger } from '@fleetmq/shared';
import { nodeClock } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { FaultyDisk } from './testing/faulty-disk.ts';
import { TestFleet } from './testing/fleet.ts';
import { record, textsOf, topicOf } from './testing/one-broker.ts';

const { ACK_ALL } = AcknowledgmentLevel;

describe('one broker', () => {
  let fleet: TestFleet;
  before(async () => {
    fleet = await TestFleet.start([1]);
  });
  after(() => fleet[Symbol.asyncDispose]());

  test('reports its metadata, state and health', async () => {
    const { metadata, partitions, health } = fleet.clients(1, 'internal');
    await topicOf(fleet, 'described');
    const { topics, brokers } = await metadata.getTopicMetadata({ topics: ['described'] });
    assert.equal(topics[0]?.topic?.partitions[0]?.leaderId, 1);
    assert.equal(brokers[0]?.endpoints[0]?.listener, 'internal');
    const state = await partitions.getPartitionState({ topicPartition: { topic: 'described', partition: 0 } });
    assert.equal(state.role, 'leader');
    assert.equal((await health.getHealth({})).state, 'ready');
    const { metrics } = await health.getMetrics({ metricNames: ['fleetmq_broker_leaders'] });
    assert.ok((metrics[0]?.value ?? 0) >= 1);
    const version = fleet.controller.image.version;
    const command = { topicId: topics[0]?.topic?.topicId ?? '', partition: { partition: 0 }, controllerEpoch: 1n };
    const applied = await partitions.assignPartition({ ...command, metadataVersion: BigInt(version) });
    assert.equal(applied.metadataVersion, BigInt(version));
    await assert.rejects(partitions.assignPartition({ ...command, metadataVersion: 1n }), { code: 'STALE_EPOCH' });
    await assert.rejects(
      partitions.assignPartition({ ...command, controllerEpoch: 0n, metadataVersion: BigInt(version) }),
      { code: 'STALE_EPOCH' },
    );
  });

  test('a drained broker reports that it is drained until the drain is cancelled', async () => {
    const { health } = fleet.clients(1, 'internal');
    const isIn = (state: string) => async () => (await health.getHealth({})).state === state;
    fleet.controller.drained.add(1);
    await waitFor('it drains', isIn('draining'));
    fleet.controller.drained.delete(1);
    await waitFor('it is ready', isIn('ready'));
  });

  test('a partition cannot be migrated from or to an unknown broker', async () => {
    const { partitions } = fleet.clients(1, 'internal');
    await topicOf(fleet, 'staying');
    const topicPartition = { topic: 'staying', partition: 0 };
    for (const pair of [
      { sourceId: 99, targetId: 1 },
      { sourceId: 1, targetId: 99 },
    ]) {
      const first = partitions
        .migratePartition({ topicPartition, ...pair })
        [Symbol.asyncIterator]()
        .next();
      await assert.rejects(first, { code: 'BROKER_NOT_FOUND', message: /broker 99 is not registered/ });
    }
  });

  test('partition commands take effect before they return, and are refused if they contradict the metadata', async () => {
    const { partitions } = fleet.clients(1, 'internal');
    const { topicId } = fleet.controller.createTopic('mine', [1], { config: { 'retention.ms': '60000' } });
    const elsewhere = fleet.controller.createTopic('elsewhere', [2]);
    const command = (id: string) => {
      return {
        topicId: id,
        partition: 0,
        controllerEpoch: 1n,
        metadataVersion: BigInt(fleet.controller.image.version),
      };
    };
    const assigned = (id: string) => ({ ...command(id), partition: { partition: 0 } });
    await partitions.assignPartition(assigned(topicId));
    assert.ok(fleet.broker(1).partitions.find(topicId, 0)?.log !== undefined, 'its log is open');
    const refused = { code: 'INVALID_REQUEST' };
    await assert.rejects(partitions.assignPartition(assigned(elsewhere.topicId)), refused);
    await partitions.updatePartitionConfig({ ...command(topicId), config: { 'retention.ms': '60000' } });
    await assert.rejects(partitions.updatePartitionConfig({ ...command(topicId), config: {} }), refused);
    await assert.rejects(partitions.removePartition(command(topicId)), refused);
    const logs = async () =>
      (await readdir(`${fleet.folderOf(1)}/partitions`)).filter((name) => name.startsWith(topicId));
    assert.equal((await logs()).length, 1);
    const two = [2] as BrokerId[];
    fleet.controller.change(topicId, { replicas: two, inSyncReplicas: two, leaderId: 2 as BrokerId });
    await partitions.removePartition(command(topicId));
    assert.deepEqual(await logs(), []);
  });

  test('Connect calls with JSON are served by the same handlers', async () => {
    await topicOf(fleet, 'json');
    const { host, port } = fleet.broker(1).listeners.client;
    const post = async (method: string, body: unknown) => {
      const response = await fetch(`http://${host}:${port}/${method}`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', 'connect-protocol-version': '1' },
        body: JSON.stringify(body),
      });
      return { status: response.status, body: (await response.json()) as Record<string, unknown> };
    };
    const produced = await post('rustmq.client.ProducerService/Produce', {
      topicPartition: { topic: 'json' },
      records: [{ value: btoa('from a page') }],
      acks: 'ACK_ALL',
    });
    assert.equal(produced.status, 200, JSON.stringify(produced.body));
    const fetched = await post('rustmq.client.ConsumerService/Fetch', {
      partitions: [{ topicPartition: { topic: 'json' } }],
    });
    assert.ok(JSON.stringify(fetched.body).includes(btoa('from a page')));
  });
});

test('P14, P9: a restarted broker keeps acknowledged records, reports how it stopped, and serves immediately', async () => {
  await using fleet = await TestFleet.start([1]);
  fleet.controller.createTopic('kept', [1]);
  const topicPartition = { topic: 'kept', partition: 0 };
  const isLed = () => fleet.broker(1).partitions.byName('kept', 0)?.state.leader?.servable === true;
  const epochs: number[] = [];
  for (const [round, handOver] of [true, false, true].entries()) {
    await waitFor('it leads', isLed);
    epochs.push(fleet.broker(1).brokerEpoch);
    const { producer } = fleet.clients(1);
    const answer = await producer.produce({ topicPartition, records: [record(`round-${round}`)], acks: ACK_ALL });
    assert.equal(answer.offset, BigInt(round));
    await fleet.stopBroker(1, { handOver });
    await fleet.startBroker(1);
  }
  await waitFor('it leads', isLed);
  const { partitions } = await fleet.clients(1).consumer.fetch({ partitions: [{ topicPartition }] });
  assert.deepEqual(textsOf(partitions[0]?.batches ?? []), ['round-0', 'round-1', 'round-2']);
  assert.deepEqual(
    fleet.controller.registrations.map(({ clean, previousEpoch }) => [clean, Number(previousEpoch)]),
    [
      [false, 0],
      [true, epochs[0]],
      [false, 0],
      [true, epochs[2]],
    ],
  );
});

test('KIP-966: a startup that is aborted before any log opens preserves the previous clean shutdown', async () => {
  await using fleet = await TestFleet.start([1]);
  const { brokerEpoch } = fleet.broker(1);
  await fleet.stopBroker(1);
  const stopping = new AbortController();
  const nobody = { controllers: '127.0.0.1:1' };
  const starting = fleet.startBroker(1, nobody, { stopping: stopping.signal });
  await waitFor('the mark is taken', async () => !(await readdir(fleet.folderOf(1))).includes('clean'));
  stopping.abort();
  await assert.rejects(starting, { code: 'CANCELLED' });
  await fleet.startBroker(1);
  const { clean, previousEpoch } = fleet.controller.registrations.at(-1) ?? {};
  assert.deepEqual([clean, Number(previousEpoch)], [true, brokerEpoch]);
});

test('logs open with the smallest allowed memory limit', async () => {
  await using fleet = await TestFleet.start([]);
  const mebibyte = 1_048_576;
  const limitsOf = (bytes: number) => ({ limits: { 'pending-bytes': bytes, 'pending-bytes-per-log': bytes } });
  await assert.rejects(fleet.startBroker(1, limitsOf(16 * mebibyte - 1)), /pending-bytes/);
  await fleet.startBroker(1, limitsOf(16 * mebibyte));
  await topicOf(fleet, 'small');
});

test('a stopping broker closes a few logs at a time, and writes nothing for unchanged logs', async () => {
  await using fleet = await TestFleet.start([]);
  let writing = 0;
  let most = 0;
  let files = 0;
  const wrapDisk = (disk: Disk): Disk => ({
    ...new FaultyDisk().wrap(disk),
    async writeFileAtomic(path, bytes) {
      if (path.startsWith('partitions/')) files++;
      most = Math.max(most, ++writing);
      await disk.writeFileAtomic(path, bytes);
      writing--;
    },
  });
  const partitions = 100;
  await fleet.startBroker(1, {}, { wrapDisk });
  fleet.controller.createTopic('many', [1], { partitions });
  for (const written of [true, false]) {
    const replicas = () => [...fleet.broker(1).partitions.all()];
    await waitFor('all are led', () => replicas().filter(({ state }) => state.leader?.servable).length === partitions);
    [most, files] = [0, 0];
    await fleet.stopBroker(1);
    assert.ok(most <= 34, `${most} files at once`);
    assert.equal(files > 0, written);
    await fleet.startBroker(1, {}, { wrapDisk });
  }
});

test('P2: an unsafe flush policy is logged when a log is opened, and when it changes', async () => {
  const policies: unknown[] = [];
  const logger: Logger = {
    ...silentLogger,
    warn: ({ partition, flushPolicy }) => {
      if (flushPolicy !== undefined) policies.push([partition, flushPolicy]);
    },
    child: () => logger,
  };
  await using fleet = await TestFleet.start([1], { logger });
  await topicOf(fleet, 'safe');
  const interval = { 'flush.policy': 'unsafe-interval', 'flush.interval.ms': '10' };
  const topicPartition = await topicOf(fleet, 'unsafe', interval);
  const { producer } = fleet.clients(1);
  assert.equal((await producer.produce({ topicPartition, records: [record('a')], acks: ACK_ALL })).errorMessage, '');
  const topic = fleet.controller.image.topicByName('unsafe');
  assert.ok(topic !== undefined);
  for (const policy of ['unsafe-os-cache', 'fsync']) fleet.controller.setConfig(topic, { 'flush.policy': policy });
  const { log } = fleet.broker(1).partitions.byName('unsafe', 0) ?? {};
  await waitFor('the policy is back', () => log?.config.flushPolicy === 'fsync');
  assert.deepEqual(policies, [
    ['unsafe-0', 'unsafe-interval'],
    ['unsafe-0', 'unsafe-os-cache'],
  ]);
});

test('settings that change while a log is opening apply to it', async () => {
  await using fleet = await TestFleet.start([]);
  const opening = Promise.withResolvers<void>();
  const mayOpen = Promise.withResolvers<void>();
  const wrapDisk = (disk: Disk): Disk => ({
    ...new FaultyDisk().wrap(disk),
    async writeFileAtomic(path, bytes) {
      if (path.endsWith('/checkpoint')) {
        opening.resolve();
        await mayOpen.promise;
      }
      await disk.writeFileAtomic(path, bytes);
    },
  });
  await fleet.startBroker(1, {}, { wrapDisk });
  fleet.controller.createTopic('changing', [1], { config: { 'retention.ms': '60000' } });
  await opening.promise;
  const topic = fleet.controller.image.topicByName('changing');
  assert.ok(topic !== undefined);
  fleet.controller.setConfig(topic, { 'retention.ms': '600000' });
  const replica = () => fleet.broker(1).partitions.byName('changing', 0);
  await waitFor('the broker knows', () => replica()?.config.retentionMs === 600_000);
  mayOpen.resolve();
  await waitFor('the log is open', () => replica()?.log !== undefined);
  assert.equal(replica()?.log?.config.retentionMs, 600_000);
});

test('J7: a log that is missing from the metadata stays in place, and the broker reports it', async () => {
  await using fleet = await TestFleet.start([1]);
  await fleet.stopBroker(1);
  const stray = `${'ab'.repeat(16)}-3`;
  await mkdir(`${fleet.folderOf(1)}/partitions/${stray}`, { recursive: true });
  await fleet.startBroker(1);
  assert.deepEqual(await readdir(`${fleet.folderOf(1)}/partitions`), [stray]);
  const { problems } = await fleet.clients(1, 'internal').health.getHealth({});
  assert.deepEqual(problems, ['this broker keeps 1 logs that the metadata does not assign to it']);
});

test('a request that is waiting when the broker stops gets a response', async () => {
  await using fleet = await TestFleet.start([1]);
  fleet.controller.createTopic('ending', [1]);
  await waitFor('it leads', () => fleet.broker(1).partitions.byName('ending', 0)?.state.leader?.servable === true);
  const { consumer } = fleet.clients(1);
  const topicPartition = { topic: 'ending', partition: 0 };
  const polling = consumer.fetch({ maxWait: { seconds: 20n }, partitions: [{ topicPartition }] });
  await waitFor('the reader is parked', () => fleet.broker(1).partitions.byName('ending', 0)?.readerCount === 1);
  const [response] = await Promise.all([polling, fleet.stopBroker(1)]);
  assert.deepEqual(
    response.partitions.map(({ errorCode, batches }) => [errorCode, batches]),
    [[ErrorCode.SHUTTING_DOWN, []]],
  );
});

test('P15, P23: a wall clock that jumps does not make a log forget idempotency keys and producers', async () => {
  await using fleet = await TestFleet.start([]);
  let jumpMs = 0;
  const clock = { monotonicMs: nodeClock.monotonicMs, wallMs: () => nodeClock.wallMs() + jumpMs };
  await fleet.startBroker(1, {}, { clock });
  const topicPartition = await topicOf(fleet, 'jumps');
  const { producer } = fleet.clients(1);
  const { producerId } = await producer.initTransaction({});
  const send = async (name: string) => {
    const common = { topicPartition, records: [record(name)], acks: ACK_ALL };
    const keyed = await producer.produce({ ...common, idempotencyKey: name });
    const numbered = await producer.produce({ ...common, producerId, baseSequence: name === 'early' ? 0 : 1 });
    return [keyed.offset, numbered.offset];
  };
  assert.deepEqual(await send('early'), [0n, 1n]);
  jumpMs = -100 * 24 * 3_600_000;
  assert.deepEqual(await send('late'), [2n, 3n]);
  for (const days of [0, 100, -100, 0]) {
    jumpMs = days * 24 * 3_600_000;
    assert.deepEqual(
      [await send('early'), await send('late')],
      [
        [0n, 1n],
        [2n, 3n],
      ],
      `${days} days`,
    );
  }
});
