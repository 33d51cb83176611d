/** ACLs, quotas and expiring tokens during bulk loads. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { createClient } from '@connectrpc/connect';
import { connect } from '@fleetmq/client/node';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type AccessCluster, startAccessCluster } from '../security/testing/access-cluster.ts';
import { assertLoaded, bytesOf, jsonLines, recordsOf } from './testing/load.ts';

let cluster: AccessCluster;

before(async () => {
  cluster = await startAccessCluster();
  await cluster.createTopics('mine', 'other', 'revoked', 'slow', 'long');
});
after(() => cluster[Symbol.asyncDispose]());

function connectAs({ name: username, password }) {
  const { url, security, clock } = cluster.fleet;
  return connect({ url, tls: { ca: security.ca }, auth: { username, password }, clock });
}

/** Yields a row, waits until it is stored, runs `between`, and yields another. */
async function* twoRows(topic: string, between: () => unknown) {
  yield '1\n';
  await waitFor('the first row', async () => (await recordsOf(cluster.fleet.client, topic)).length === 1);
  await between();
  yield '2\n';
}

test('a load needs WRITE on its topic and nothing else', async () => {
  await using client = await connectAs(await cluster.user('ann', 'WRITE topic mine'));
  await client.load('mine', ['a,b\n1,2\n'], { format: 'csv' });
  await assertLoaded(cluster.fleet.client, 'mine', ['{"a":1,"b":2}']);
  await assert.rejects(client.load('other', ['1'], { format: 'ndjson' }), { code: 'UNAUTHORIZED' });
});

test('a stream ends when its permission is revoked', async () => {
  const { gateway } = await cluster.user('bob', 'WRITE topic revoked');
  async function* requests() {
    yield { part: { case: 'header', value: { topic: 'revoked', format: 'ndjson', loadId: 'x' } } };
    let position = 0n;
    for await (const row of twoRows('revoked', () => cluster.revoke('bob', 'WRITE topic revoked'))) {
      yield { part: { case: 'chunk', value: { position, data: Buffer.from(row) } } };
      position += 2n;
    }
  }
  await assert.rejects(createClient(StreamingService, gateway.transport).bulkLoad(requests()), /may not WRITE/);
  await assertLoaded(cluster.fleet.client, 'revoked', ['1']);
});

test('a quota delays a load', async () => {
  await using client = await connectAs(await cluster.user('cy', 'WRITE topic slow'));
  const input = bytesOf(jsonLines(1_000));
  await cluster.root.admin.setQuotas({ quotas: [{ user: 'cy', produceBytesPerSecond: BigInt(input.length >> 1) }] });
  const startedAtMs = performance.now();
  await client.load('slow', input, { format: 'ndjson' });
  assert.ok(performance.now() - startedAtMs > 900);
});

test('a load outlasts its token', async () => {
  await using client = await connectAs(await cluster.user('di', 'WRITE topic long'));
  await client.load(
    'long',
    twoRows('long', () => cluster.fleet.clock.advance(2 * 3_600_000)),
    { format: 'ndjson' },
  );
  await assertLoaded(cluster.fleet.client, 'long', ['1', '2']);
});
