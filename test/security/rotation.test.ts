/** A secured cluster moves to a new CA in the three steps of docs/operating/tls.md, while it is written and read. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { createAuthority, directoryFiles, issueCertificate, nodeNameOf, saveCertificate } from '@fleetmq/certificates';
import { codec, connect } from '@fleetmq/client/node';
import { silentLogger } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

const nodes = [
  ...[1, 2, 3].flatMap((id) => [
    { role: 'controller', id },
    { role: 'broker', id },
  ]),
  { role: 'gateway' },
];

test('the CA is replaced under load, without a failed call or a failover', async () => {
  const reloaded = new Set();
  const logger = {
    ...silentLogger,
    child: () => logger,
    info: ({ certFile }, message) => message === 'certificate reloaded' && reloaded.add(certFile),
  };
  const reload = { 'security.tls.reload-ms': 50 };
  await using fleet = await startFleet({
    secure: true,
    logger,
    // A stalled test process must not look like a failover.
    settings: { controller: { ...reload, 'broker.session-timeout-ms': '20s' }, broker: reload, gateway: reload },
    topics: { orders: { partitions: 3, replicationFactor: 3 } },
  });
  const { ca, caFile, user: username, password } = fleet.security;
  const next = await createAuthority({ name: 'next' });
  const auth = { username, password };
  const leaders = async () =>
    (await fleet.client.admin.topics.describe('orders')).topic.partitions.map(({ leaderEpoch }) => leaderEpoch);
  const epochs = await leaders();
  assert.ok(epochs.length === 3 && epochs.every(Number.isInteger));

  await using client = await connect({ url: fleet.url, auth, tls: { ca: ca + next.cert } });
  const producer = client.producer({ lingerMs: 0 });
  const consumer = client.consumer({ topic: 'orders', from: 'earliest', value: codec.string });
  const received = [];
  let sent = 0;
  let isRotating = true;
  const reading = (async () => {
    for await (const { value } of consumer) received.push(Number(value));
  })();
  const writing = (async () => {
    while (isRotating) await producer.send('orders', String(sent++));
  })();

  async function step(change) {
    reloaded.clear();
    await change();
    await waitFor('every node has reloaded', () => reloaded.size === nodes.length);
    const target = received.length + 20;
    await Promise.race([writing, reading, waitFor('records flow', () => received.length >= target)]);
  }
  await step(() => writeFileSync(caFile, ca + next.cert));
  await step(async () => {
    for (const node of nodes) {
      const certificate = await issueCertificate(next, { node, hosts: ['127.0.0.1'] });
      await saveCertificate(directoryFiles(dirname(caFile), nodeNameOf(node)), certificate);
    }
  });
  await step(() => writeFileSync(caFile, next.cert));
  isRotating = false;
  await writing;
  await waitFor('every record is read', () => received.length >= sent);
  await consumer.close();
  await reading;
  assert.deepEqual(
    received.sort((a, b) => a - b),
    [...Array(sent).keys()],
  );
  assert.deepEqual(await leaders(), epochs);

  // Restarted nodes have only new connections, and the old CA no longer opens any.
  await Promise.all([fleet.broker(2).stop(), fleet.controller(2).stop()]);
  await Promise.all([fleet.broker(2).start(), fleet.controller(2).start()]);
  await using direct = await connect({ brokers: fleet.brokers, auth, tls: { ca: next.cert } });
  await direct.producer().send('orders', 'after');
  await assert.rejects(connect({ url: fleet.url, auth, tls: { ca }, timeoutMs: 2_000 }), /not signed by a trusted CA/);
});
