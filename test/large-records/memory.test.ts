/** One server with a backup and a real limit of 512 MiB, while several clients of each kind write and read records of 15 MiB. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { storeDirectory } from '../backup/cluster.ts';
import { connectWire } from '../kafka/testing/wire-client.ts';
import { assertSame, fetchValues, large, mib, textOf } from './testing/records.ts';
import { needsRoot, startServer } from './testing/server.ts';

const patiently = { timeoutMs: 180_000, intervalMs: 200 };
const clientsPerKind = 4;
const random = textOf('random');
const repetitive = 'row '.repeat(3.7 * mib);
const gzip = { type: 1, compress: (plain) => gzipSync(plain, { level: 1 }) };

/** Like Kafka's clients, it reconnects if the gateway closes its connection for lack of memory. */
function withWire(url, use) {
  const attempt = async () => {
    using wire = await connectWire(url);
    return await use(wire).catch((error) => (wire.socket.closed ? undefined : Promise.reject(error)));
  };
  return waitFor('a Kafka request', attempt, patiently);
}

function produce(url, topic, value, options) {
  return withWire(url, async (wire) => {
    const result = await wire.produce(topic, [{ value }], options);
    assert.match(String(result), /^(\d+|NOT_ENOUGH_REPLICAS|REQUEST_TIMED_OUT|NOT_LEADER_OR_FOLLOWER)$/);
    return typeof result === 'number';
  });
}

const writers = {
  kafka: ({ url }, topic) => produce(url, topic, random),
  gzip: ({ url }, topic) => produce(url, topic, repetitive, { compression: gzip }),
  async own({ url }, topic) {
    await using client = await connect({ url, timeoutMs: patiently.timeoutMs });
    await client.producer({ recordBytes: 15 * mib }).send(topic, random);
  },
};

const readers = {
  kafka: ({ url }, topic) => withWire(url, async (wire) => (await fetchValues(wire, topic, 1))[0]),
  async own({ client }, topic) {
    for await (const { value } of client.consumer({ topic, from: 'earliest', value: codec.string })) return value;
  },
  pull: ({ url }, topic) =>
    waitFor(
      'a message',
      async () => {
        const body = JSON.stringify({ topic });
        const options = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
        const response = await fetch(`${url}/fleetmq.v1.MessageService/Pull`, options);
        const text = await response.text();
        assert.ok([200, 429, 503].includes(response.status), text.slice(0, 300));
        const data = JSON.parse(text).messages?.[0]?.data;
        return data && Buffer.from(data, 'base64');
      },
      patiently,
    ),
  query: async ({ client }, topic) => (await client.query({ topic, limit: 1, value: codec.string }).toArray())[0].value,
};

async function runClients(url) {
  await using client = await connect({ url, timeoutMs: patiently.timeoutMs });
  const topics = Object.keys(writers).flatMap((kind) =>
    Array.from({ length: clientsPerKind }, (_, index) => ({ kind, name: `${kind}-${index}` })),
  );
  for (const { name } of topics) await client.admin.topics.create(name, { partitions: 1, config: large });
  await Promise.all(topics.map(({ kind, name }) => writers[kind]({ url }, name)));
  for (const read of Object.values(readers)) {
    const values = await Promise.all(topics.map(({ name }) => read({ url, client }, name)));
    assertSame(
      values,
      topics.map(({ kind }) => (kind === 'gzip' ? repetitive : random)),
    );
  }
  await client.admin.backup.sync();
}

test('twelve writers and twelve readers of each kind finish, and the server stays up', needsRoot, async () => {
  using store = storeDirectory();
  const flags = [`--backup.url=${pathToFileURL(store.path)}/backup`, '--limits.message-bytes=16MiB'];
  await using server = await startServer({ limitBytes: 512 * mib, flags });
  await server.survives(() => runClients(server.url));
});
