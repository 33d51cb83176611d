/** Every streaming RPC that clients can call obeys every rule, on every transport that serves it. */
import assert from 'node:assert/strict';
import { subscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import { createServer } from 'node:http';
import { request as requestTls } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { createClient } from '@connectrpc/connect';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { rules } from '@fleetmq/security/gate';
import { waitFor } from '@fleetmq/shared/testing/wait';
import compression from 'compression';
import { freePorts } from '../../bench/targets/server-process.ts';
import { needsNginx, startNginx } from '../examples/testing/nginx.ts';
import { grantOf, startAccessCluster } from '../security/testing/access-cluster.ts';
import { rows } from './testing/rows.ts';
import { markOf, Stream, serves, transports } from './testing/transports.ts';

const perSubject = 4;
const roomy = {
  'query.concurrent': 1_000,
  'query.per-user': 1_000,
  'query.evaluation-ms': '1min',
  'load.concurrent': 1_000,
};
/** A timer frees the idle buffers of a pool, which would count as memory that closing a stream has freed. */
const unpooled = { 'limits.idle-buffer-bytes': 0 };
const cluster = await startAccessCluster({
  gateway: { ...roomy, ...unpooled, 'limits.calls-per-subject': perSubject, 'limits.feeds-per-subject': perSubject },
  broker: unpooled,
});
after(() => cluster[Symbol.asyncDispose]());

const rowsWith = (rule: string) => rows.filter(({ lacks }) => lacks[rule] === undefined);
const transportsOf = (row) => transports.filter((transport) => serves(transport, row));
let places = 0;

/** Returns a user who may use a new topic and queue, both named after it. */
async function placeFor(row, more = {}, { fleet, root, user, createTopics } = cluster) {
  const name = `stream-${places++}.`;
  const [topic, queue] = [`${name}topic`, `${name}queue`];
  await createTopics(topic);
  const { token, gateway } = await user(name, `ALL topic ${name}*`, `CREATE token ${name}`);
  const stack = new AsyncDisposableStack();
  const stub = createClient(MessageService, root.transport);
  const place = { name, topic, queue, token, gateway, stub, stack, client: fleet.client, ...more };
  await row.prepare?.(place);
  return Object.assign(place, {
    url: fleet.url,
    ca: fleet.security.ca,
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  });
}

function start(row, transport, place, options = {}): Stream {
  const stream = new Stream(transport, row.method, { ...place, query: row.query?.(place), ...options });
  stream.send(row.request(place));
  if (row.method.methodKind === 'server_streaming') stream.end();
  return place.stack.use(Object.assign(stream, { name: `${row.name} with ${transport.name}` }));
}

/** Waits until every stream meets the condition, and fails with the status of one that has ended before that. */
async function whenAll(streams, what: string, holds): Promise<void> {
  await waitFor(what, () => streams.every((stream) => holds(stream) || stream.status !== undefined));
  const failed = streams.filter((stream) => !holds(stream)).map(({ name, status }) => `${name}: ${status}`);
  assert.deepEqual(failed, [], what);
}

/** Passes a marked text through the streams: they receive it, or it is stored once for each. */
async function pass(row, place, streams, mark: string, bytes = 0): Promise<void> {
  if (row.act === undefined) return await whenAll(streams, 'a response', ({ responses }) => responses > 0);
  await row.act(place, markOf(mark).padEnd(Math.min(bytes, row.bytesMax ?? bytes), '.'), streams);
  if (row.quota !== 'produce') return await whenAll(streams, `the text ${mark}`, ({ marks }) => marks.has(mark));
  await waitFor(`the records ${mark}`, async () => {
    for (const { name, status } of streams) assert.equal(status, undefined, name);
    const records = await Array.fromAsync(
      place.client.consumer({ topic: place.topic, from: 'earliest', until: 'end' }),
    );
    return records.filter(({ value }) => Buffer.from(value).includes(markOf(mark))).length === streams.length;
  });
}

/** Opens the row on these transports, and resolves when texts pass through all of them. */
async function open(row, place, chosen = transportsOf(row), optionsOf = (_index) => ({})) {
  const streams = chosen.map((transport, index) => start(row, transport, place, optionsOf(index)));
  // A live feed gets only what is written after its start, which its first update shows.
  const isWatch = row.query !== undefined;
  const needed = ({ name }) => (isWatch && !name.includes('server-sent') ? 2 : 1);
  if (row.quota !== 'produce') await whenAll(streams, 'the start', (stream) => stream.responses >= needed(stream));
  await pass(row, place, streams, `first${places++}`);
  return streams;
}

async function statusesOf(streams) {
  await waitFor('the end of every stream', () => streams.every(({ status }) => status !== undefined));
  return Object.fromEntries(streams.map(({ name, status }) => [name, status]));
}
const allWith = (streams, status: string) => Object.fromEntries(streams.map(({ name }) => [name, status]));

/** Tokens of different subjects, each of which has its own quota and limits. */
async function tokenOf({ name, gateway }, subject: string): Promise<string> {
  return (await gateway.auth.createToken({ subject, scope: [grantOf(`ALL topic ${name}*`)] })).token;
}

/** Waits until the caller's debt is longer than any call may wait. */
async function whenOverQuota({ topic }, token: string, isWrite: boolean, what: string): Promise<void> {
  const stub = createClient(MessageService, cluster.dial('gateway', { token }).transport);
  const call = isWrite ? stub.publish : stub.history;
  await waitFor(what, async () => {
    const outcome = await call({ topic }, { timeoutMs: 120_000 }).catch((error) => error);
    return /over its \w+ quota/.test(outcome.message);
  });
}

test('every streaming RPC that clients can call has a row', () => {
  const streaming = [...rules].filter(([{ methodKind }, { clients }]) => methodKind !== 'unary' && clients);
  const nameOf = ({ parent, name }) => `${parent.typeName}/${name}`;
  assert.deepEqual(
    new Set(rows.map(({ method }) => nameOf(method))),
    new Set(streaming.map(([method]) => nameOf(method))),
  );
});

test('a stream outlives every request timeout, and ends with a status at a shutdown', async () => {
  const short = ['first-bytes', 'request', 'flush', 'stall', 'idle'].map((name) => [`limits.${name}-ms`, '5s']);
  await using hasty = await startAccessCluster({ gateway: { ...roomy, ...Object.fromEntries(short) } });
  await using stack = new AsyncDisposableStack();
  const opened = [];
  for (const row of rowsWith('timeouts')) {
    const place = stack.use(await placeFor(row, {}, hasty));
    opened.push({ row, place, streams: await open(row, place) });
  }
  // This request never ends, so its timeout shows that theirs have passed.
  const [{ row: first, place: any }] = opened;
  using unfinished = new Stream(transports[0], first.method, any);
  await waitFor('the request timeout', () => unfinished.status !== undefined);
  for (const { row, place, streams } of opened) {
    await pass(row, place, streams, 'late');
    for (const { name, status } of streams) assert.equal(status, undefined, name);
  }

  const streams = opened.flatMap((each) => each.streams);
  for (const row of rowsWith('shutdown').filter(({ lacks }) => lacks.timeouts)) streams.push(...(await open(row, any)));
  for (const { place } of opened) await place.stopWorker?.();
  await hasty[Symbol.asyncDispose]();
  const statuses = Object.entries(await statusesOf(streams));
  assert.deepEqual(
    statuses.filter(([, status]) => status !== 'OK' && status !== 'Unavailable'),
    [],
  );
});

describe('a stream ends when a right is lost, and passes nothing after that', () => {
  for (const row of rowsWith('rights')) {
    test(row.name, async () => {
      await using place = await placeFor(row);
      const streams = await open(row, place);
      await cluster.revoke(place.name, `ALL topic ${place.name}*`);
      await row.act(place, markOf('secret'), streams);
      assert.deepEqual(await statusesOf(streams), allWith(streams, row.statusOnLoss ?? 'PermissionDenied'));
      for (const { name, marks } of streams) assert.ok(!marks.has('secret'), name);
      if (row.quota !== 'produce') return;
      const stored = place.client.consumer({ topic: place.topic, from: 'earliest', until: 'end' });
      for await (const { value } of stored) assert.ok(!Buffer.from(value).includes('secret'));
    });
  }
});

describe('a stream does not read a new partition that its caller may not read', () => {
  for (const row of rowsWith('growth')) {
    test(row.name, async () => {
      await using place = await placeFor(row);
      const { name, topic, client } = place;
      await cluster.grant(name, `READ topic ${topic} 0`);
      const streams = await open(row, place);
      const denial = { principal: `User:${name}`, allow: false, ...grantOf(`READ topic ${topic} 1`) };
      await cluster.root.admin.createAcls({ acls: [denial] });
      await client.admin.topics.addPartitions(topic, 2);
      await row.act(place, markOf('secret'), streams, 1);
      await row.act(place, markOf('public'), streams, 0);
      await waitFor('each stream', () => streams.every(({ marks, status }) => marks.has('public') || status));
      for (const stream of streams) assert.ok(!stream.marks.has('secret'), stream.name);
    });
  }
});

describe("a stream is charged to its caller's quota", () => {
  for (const row of rowsWith('quota')) {
    test(row.name, async () => {
      await using place = await placeFor(row);
      const { name, topic } = place;
      const isWrite = row.quota === 'produce';
      // End users cannot write with a stream, so each writer is a user.
      const callerOf = async (_, index) =>
        isWrite
          ? await cluster.user(`${name}${index}`, `ALL topic ${topic}`)
          : { name, token: await tokenOf(place, `subject-${index}`) };
      const callers = await Promise.all(transportsOf(row).map(callerOf));
      const tokens = callers.map(({ token }) => token);
      const users = [...new Set(callers.map((caller) => caller.name))];
      const setRate = (rate: bigint) =>
        cluster.root.admin.setQuotas({ quotas: users.map((user) => ({ user, [`${row.quota}BytesPerSecond`]: rate })) });
      await setRate(1_000_000_000n);
      const streams = await open(row, place, undefined, (index) => ({ token: tokens[index] }));
      await setRate(10n);
      if (isWrite) await row.act(place, '.'.repeat(5_000), streams);
      else await pass(row, place, streams, 'large', 5_000);
      for (const [index, token] of tokens.entries())
        await whenOverQuota(place, token, isWrite, `the debt of ${streams[index].name}`);
    });
  }
});

test('nothing is pushed to a caller that is over its quota, and nothing is lost by that', async () => {
  const [row] = rows;
  await using place = await placeFor(row);
  const setRate = (rate: bigint) =>
    cluster.root.admin.setQuotas({ quotas: [{ user: place.name, consumeBytesPerSecond: rate }] });
  const tokens = await Promise.all(transportsOf(row).map((_, index) => tokenOf(place, `subject-${index}`)));
  await setRate(1_000_000_000n);
  const streams = await open(row, place, undefined, (index) => ({ token: tokens[index] }));
  const [control] = await open(row, place, [transports[0]], () => ({ token: cluster.rootToken }));
  await setRate(10n);
  await pass(row, place, streams, 'large', 5_000);
  // The transport may already have asked for one more response.
  for (const mark of ['next', 'held', 'last']) await pass(row, place, [control], mark);
  for (const { name, marks } of streams) assert.ok(!marks.has('held'), name);
  await setRate(1_000_000_000n);
  await whenAll(streams, 'the rest', ({ marks }) => marks.has('next') && marks.has('held') && marks.has('last'));
});

test('over HTTP/1.1, a subject with all its streams open can still make other calls', async () => {
  const [row] = rows;
  await using place = await placeFor(row);
  const token = await tokenOf(place, 'ann');
  const overHttp1 = transports.filter(({ version }) => version === 1).slice(0, perSubject);
  await open(row, place, overHttp1, () => ({ token }));
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  const call = requestTls(`${place.url}/fleetmq.v1.MessageService/History`, { method: 'POST', headers, ca: place.ca });
  const [response] = await once(call.end(JSON.stringify({ topic: place.topic })), 'response');
  response.destroy();
  assert.equal(response.statusCode, 200);
});

describe('what a Watch makes the gateway read or write without sending it is charged too', () => {
  const rowOf = (name: string) => rows.find((row) => row.name === `Watch of ${name}`);
  const limit = ({ name: user }, quota: string) =>
    cluster.root.admin.setQuotas({ quotas: [{ user, [`${quota}BytesPerSecond`]: 1_000n }] });

  test("a job's record", async () => {
    const row = rowOf("a job's chunks");
    await using place = await placeFor(row, { payloadBytes: 100_000 });
    await limit(place, 'consume');
    start(row, transports[0], place);
    await whenOverQuota(place, place.token, false, 'the debt for the record');
  });

  test('the heartbeats that a room is loaded from', async () => {
    const row = rowOf('a room');
    await using place = await placeFor(row);
    for (let count = 0; count < 100; count++) await row.act(place, '.'.repeat(900));
    await limit(place, 'consume');
    start(row, transports[0], place);
    await whenOverQuota(place, place.token, false, 'the debt for the heartbeats');
  });

  test('the heartbeats that keep its tabs in a room', async () => {
    const state = JSON.stringify('.'.repeat(900));
    const feedOf = (topic, index) => ({
      topic,
      room: { name: 'k', enter: { id: `t${index}`, subject: 'ann', state } },
    });
    const request = ({ topic }) => ({ feeds: Array.from({ length: 100 }, (_, index) => feedOf(topic, index)) });
    const row = { ...rowOf('a room'), request };
    await using place = await placeFor(row);
    const stream = start(row, transports[0], place);
    await whenAll([stream], 'every tab has entered', ({ responses }) => responses > 100);
    await limit(place, 'produce');
    cluster.fleet.clock.advance(30_000);
    await whenOverQuota(place, place.token, true, 'the debt for the heartbeats');
  });
});

describe("a stream counts against its subject's limits, and no other's", () => {
  for (const row of rowsWith('limits')) {
    test(row.name, async () => {
      await using place = await placeFor(row);
      const [token, other] = [await tokenOf(place, 'ann'), await tokenOf(place, 'bob')];
      await open(row, place, transportsOf(row).slice(0, perSubject), () => ({ token }));
      const refused = transportsOf(row).map((transport) => start(row, transport, place, { token }));
      assert.deepEqual(await statusesOf(refused), allWith(refused, 'ResourceExhausted'));
      await open(row, place, transportsOf(row).slice(0, 1), () => ({ token: other }));
    });
  }
});

describe('a quiet stream keeps nothing of what it has read or sent', () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  const bytes = 1_000_000;
  /** The clients' ports of the connections that are open at the gateway. */
  const connectedPorts = new Set<number>();
  subscribe('net.server.socket', ({ socket }) => {
    const { localPort, remotePort } = socket;
    if (localPort !== Number(new URL(cluster.fleet.url).port)) return;
    connectedPorts.add(remotePort);
    socket.once('close', () => connectedPorts.delete(remotePort));
  });

  /** Buffers are freed in the background, and the last text that a regular expression has searched stays. */
  async function usedBytes(): Promise<number> {
    /./.test('.');
    for (let round = 0; round < 3; round++) await collect({ type: 'major', execution: 'async' });
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    return heapUsed + arrayBuffers;
  }

  async function freedByClosing(row): Promise<number> {
    await using place = await placeFor(row, { payloadBytes: bytes });
    await row.act(place, markOf('old').padEnd(bytes, '.'), []);
    const streams = await open(row, place);
    await pass(row, place, streams, 'large', bytes);
    // The encodings that all streams share are dropped at the second check that finds them unused.
    for (const ms of [1_000, 1_000]) cluster.fleet.clock.advance(ms);
    const whileOpen = await usedBytes();
    const ports = streams.map(({ localPort }) => localPort);
    assert.ok(ports.every((port) => connectedPorts.has(port)));
    for (const stream of streams) stream[Symbol.dispose]();
    await waitFor('the gateway to close their connections', () => !ports.some((port) => connectedPorts.has(port)));
    return whileOpen - (await usedBytes());
  }

  for (const row of rowsWith('memory')) {
    test(row.name, async () => {
      // Both ends of all connections take up to 1 MB. A text that the streams kept would add at least as much.
      const freed = await freedByClosing(row);
      assert.ok(freed <= 1.5 * bytes, `closing the streams has freed ${freed} bytes`);
    });
  }
});

describe('a stream gets through a proxy', () => {
  const { url, security } = cluster.fleet;

  async function passesThrough(proxyUrl: string): Promise<void> {
    for (const row of rowsWith('proxies')) {
      const chosen = transportsOf(row).filter(({ version }) => version === 1);
      if (chosen.length === 0) continue;
      await using place = await placeFor(row);
      await open(row, place, chosen, () => ({ url: proxyUrl }));
    }
  }

  test('nginx with its defaults', needsNginx, async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-streams-'));
    const [port] = await freePorts(1);
    const server = `server { listen 127.0.0.1:${port}; location / { proxy_pass ${url}; } }`;
    await using _nginx = await startNginx(directory.path, server);
    await passesThrough(`http://127.0.0.1:${port}`);
  });

  test("Express's compression", async () => {
    const compress = compression({ threshold: 0 });
    const proxy = createServer((incoming, outgoing) => {
      const { method, headers } = incoming;
      const upstream = requestTls(url + incoming.url, { method, headers, ca: security.ca }, (response) => {
        outgoing.writeHead(response.statusCode, response.headers);
        response.on('error', () => outgoing.destroy()).pipe(outgoing);
      });
      outgoing.on('close', () => upstream.destroy());
      compress(incoming, outgoing, () => incoming.pipe(upstream.on('error', () => outgoing.destroy())));
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    await passesThrough(`http://127.0.0.1:${proxy.address().port}`).finally(() => proxy.close());
  });
});
