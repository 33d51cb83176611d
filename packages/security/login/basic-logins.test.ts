import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { deriveCredential } from '@fleetmq/security/scram';
import { connectionFrom, refused, TestCluster } from './testing/cluster.ts';

const [alice, wrong, throttled] = ['User:alice', 'UNAUTHENTICATED', 'LIMIT_EXCEEDED'];
const connect = () => connectionFrom('10.0.0.1');

async function start() {
  const cluster = await TestCluster.start();
  const derive = mock.fn(deriveCredential);
  const node = cluster.addNode({}, { deriveCredential: derive });
  /** Returns the principal or the error code. */
  async function attempt(text, connection = connect()) {
    const header = () => `basic ${Buffer.from(text).toString('base64')}`;
    try {
      return (await node.logins.authenticate({ header, connection })).principal;
    } catch (error) {
      return error.code;
    }
  }
  return { cluster, node, attempt, derivations: derive.mock };
}

test('concurrent first calls share one derivation', async () => {
  const { attempt, derivations } = await start();
  assert.deepEqual(
    await Promise.all(Array.from({ length: 100 }, () => attempt('alice:secret'))),
    Array(100).fill(alice),
  );
  assert.equal(derivations.callCount(), 1);
});

test('a password may have colons and any script, also behind an ingress, and malformed credentials are refused', async () => {
  const { cluster, attempt } = await start();
  await cluster.setUser('zoë', 'a:ü');
  assert.equal(await attempt('zoë:a:ü', { ...connect(), encrypted: false }), 'User:zoë');
  for (const text of ['', 'alice', 'alice:', ':secret', 'bob:secret', [97, 58, 255]])
    assert.equal(await attempt(text), wrong);
});

test("a running backend neither resets a guesser's throttle nor is locked out by it", async () => {
  const { cluster, node, attempt } = await start();
  const backend = connect();
  for (let guess = 0; guess < 3; guess++) {
    assert.deepEqual([await attempt('alice:secret', backend), await attempt('alice:secret')], [alice, alice]);
    await assert.rejects(node.plain('alice', `guess ${guess}`), refused);
  }
  assert.equal(await attempt('alice:secret'), throttled);
  assert.equal(await attempt('alice:secret', backend), alice);
  // A proxy puts the guesser on the backend's connection.
  for (const text of ['alice:guess', 'alice:secret']) assert.equal(await attempt(text, backend), throttled);
  cluster.advance(250);
  assert.equal(await attempt('alice:secret', backend), alice);
});

test('the cached password does not stand out among parallel guesses, even if the hash queue is full', async () => {
  for (const length of [0, 128]) {
    const { attempt } = await start();
    await attempt('alice:secret');
    const fillers = Array.from({ length }, (_, n) => `user${n}:x`);
    const texts = [...fillers, 'alice:1', 'alice:2', 'alice:3', 'alice:4', 'alice:secret'];
    assert.deepEqual((await Promise.all(texts.map((text) => attempt(text)))).slice(-2), [throttled, throttled]);
  }
});

test('a password that changes during its derivation is refused', async () => {
  const { cluster, attempt, derivations } = await start();
  derivations.mockImplementationOnce((...args) =>
    cluster.setUser('alice', 'new').then(() => deriveCredential(...args)),
  );
  assert.deepEqual([await attempt('alice:secret'), await attempt('alice:new')], [wrong, alice]);
});

test('replicas that repeat wrong passwords are hashed once each, and delay nobody', async () => {
  const { cluster, attempt, derivations } = await start();
  const stale = ['alice:one', 'alice:two', 'alice:three', 'alice:four'];
  for (const text of stale) {
    assert.equal(await attempt(text), wrong);
    cluster.advance(500);
  }
  const proxy = connect();
  for (let round = 0; round < 10; round++) {
    const results = await Promise.all([...stale, 'alice:secret'].map((text) => attempt(text, proxy)));
    assert.deepEqual(results, [wrong, wrong, wrong, wrong, alice]);
  }
  assert.equal(derivations.callCount(), 5);
  assert.deepEqual([await attempt('alice:guess'), await attempt('alice:one')], [wrong, throttled]);
});

test('a password that was wrong works as soon as it is set, also at a lagging node', async () => {
  const { cluster, node, attempt } = await start();
  assert.equal(await attempt('alice:next'), wrong);
  node.isLagging = true;
  await cluster.rotate('alice', 'next');
  assert.equal(await attempt('alice:next'), alice);
});

test('a cached previous password ends on time, also on a connection that has proved it', async () => {
  const { cluster, attempt } = await start();
  await cluster.rotate('alice', 'next', 1_000);
  const proxy = connect();
  const both = async () => [await attempt('alice:next', proxy), await attempt('alice:secret', proxy)];
  for (const _ of [1, 2]) assert.deepEqual(await both(), [alice, alice]);
  cluster.advance(1_000);
  assert.equal(await attempt('alice:secret', proxy), wrong);
  assert.deepEqual(await both(), [alice, wrong]);
});
