import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { deriveCredential, ScramClient } from '@fleetmq/security/scram';
import { refused, TestCluster, tokenOf } from './testing/cluster.ts';

const text = (bytes) => Buffer.from(bytes).toString();
const firstStep = (message) => ({ mechanism: 'SCRAM-SHA-256', authData: Buffer.from(message) });

/** Performs the first step at the node, and returns the correct request for the second step. */
async function finalStep(node, name = 'alice', password = 'secret') {
  const { promise, resolve, reject } = Promise.withResolvers();
  const authenticate = (request) =>
    request.conversationId.length === 0 ? node.call('authenticate', request) : new Promise(() => resolve(request));
  new ScramClient(name, password).login(authenticate).catch(reject);
  return await promise;
}

test('the spellings of a name share a salt and a throttle, whether or not the user exists', async () => {
  const node = (await TestCluster.start()).addNode();
  const saltOf = async (name) =>
    text((await node.call('authenticate', firstStep(`n,,n=${name},r=abc`))).authData).split(',')[1];
  for (const name of ['alice', 'nobody']) {
    assert.equal(await saltOf(`${name}\u00AD`), await saltOf(name));
    for (const count of [1, 2, 3]) await assert.rejects(node.scram(name + '\u00AD'.repeat(count), 'wrong'), refused);
    await assert.rejects(node.scram(name), { code: 'LIMIT_EXCEEDED' });
  }
});

for (const mechanism of ['scram', 'plain']) {
  test(`${mechanism}: names are compared after SASLprep, and an exact match comes first`, async () => {
    const cluster = await TestCluster.start();
    const users = ['Jose\u0301', 'Zo\u00EB', 'IX', '\u2168', '\uFB01n', 'fi\u00ADn'];
    for (const name of users) await cluster.setUser(name, 'secret');
    const node = cluster.addNode();
    const equivalents = [
      ['Jos\u00E9', 'Jose\u0301'],
      ['Zoe\u0308', 'Zo\u00EB'],
      ['I\u00ADX', 'IX'],
    ];
    for (const [given, stored] of [...users.map((name) => [name, name]), ...equivalents]) {
      assert.equal(node.callerOf(await node[mechanism](given)).principal, `User:${stored}`);
    }
    await assert.rejects(node[mechanism]('fin'), refused);
  });

  test(`${mechanism}: the right password returns a token, and a wrong one is audited`, async () => {
    const cluster = await TestCluster.start();
    await cluster.setUser('a=b,ü', 'caf\u00E9\u00A0🔑');
    const node = cluster.addNode();
    assert.equal(node.callerOf(await node[mechanism]('a=b,ü', 'cafe\u0301 🔑')).principal, 'User:a=b,ü');
    await assert.rejects(node[mechanism]('alice', 'hunter2'), refused);
    await assert.rejects(node[mechanism]('nobody', 'hunter2'), refused);
    const method = mechanism === 'scram' ? 'SCRAM-SHA-256' : 'PLAIN';
    const line = { audit: true, method, host: '10.0.0.1', message: 'login failed' };
    assert.deepEqual(cluster.logs, [
      { ...line, principal: 'User:alice', reason: 'the password is wrong' },
      { ...line, principal: 'User:nobody', reason: 'the user does not exist' },
    ]);
    assert.deepEqual(cluster.failedLogins, [method, method]);
  });

  test(`${mechanism}: a user or password that was just set works at a lagging node`, async () => {
    const cluster = await TestCluster.start();
    const node = cluster.addNode();
    node.isLagging = true;
    await cluster.setUser('bob', 'one');
    await node[mechanism]('bob', 'one');
    await cluster.setUser('bob', 'two');
    await assert.rejects(node[mechanism]('bob', 'one'), refused);
    await node[mechanism]('bob', 'two');
  });

  test(`${mechanism}: wrong passwords delay that principal at that address, and nobody else`, async () => {
    const cluster = await TestCluster.start();
    await cluster.setUser('bob', 'secret');
    const node = cluster.addNode();
    for (const n of [1, 2]) await assert.rejects(node[mechanism]('alice', `wrong ${n}`), refused);
    for (const [n, retryAfterMs] of [250, 500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000].entries()) {
      await assert.rejects(node[mechanism]('alice', `guess ${n}`), refused);
      await assert.rejects(node[mechanism]('alice', 'secret'), { code: 'LIMIT_EXCEEDED', retryAfterMs });
      await node[mechanism]('bob');
      await node[mechanism]('alice', 'secret', { host: '10.0.0.2' });
      cluster.advance(retryAfterMs);
    }
    await node[mechanism]();
    await assert.rejects(node[mechanism]('alice', 'wrong'), refused);
    await node[mechanism]();
  });

  test(`${mechanism}: parallel guesses do not escape the delay`, async () => {
    const cluster = await TestCluster.start();
    const node = cluster.addNode();
    const guesses = Array.from({ length: 10 }, (_, n) =>
      node[mechanism]('nobody', `guess ${n}`).catch(({ code }) => code),
    );
    const codes = await Promise.all(guesses);
    assert.deepEqual(codes.sort(), [...Array(7).fill('LIMIT_EXCEEDED'), ...Array(3).fill('UNAUTHENTICATED')]);
  });

  test(`${mechanism}: clients with former passwords are refused, and delay nobody`, async () => {
    const cluster = await TestCluster.start();
    for (const password of ['second', 'third', 'current']) await cluster.rotate('alice', password);
    const node = cluster.addNode();
    for (const password of Array(3).fill(['secret', 'second', 'third']).flat()) {
      await assert.rejects(node[mechanism]('alice', password), refused);
      assert.equal(cluster.lastReason, 'the password has been replaced');
    }
    await node[mechanism]('alice', 'current');
  });

  test(`${mechanism}: a kept password and its tokens end on time, or with the next change`, async () => {
    for (const end of [(cluster) => cluster.advance(1_000), (cluster) => cluster.rotate('alice', 'third', 1_000)]) {
      const cluster = await TestCluster.start();
      const node = cluster.addNode();
      const before = await node[mechanism]();
      await cluster.rotate('alice', 'second', 1_000);
      const old = [before, await node[mechanism](), await node[mechanism]()];
      const current = await node[mechanism]('alice', 'second');
      for (const token of old) node.callerOf(token);
      assert.deepEqual(
        cluster.logs.map(({ message }) => message),
        ['login with the previous password'],
      );
      await end(cluster);
      for (const token of old) assert.throws(() => node.callerOf(token), refused);
      await assert.rejects(node[mechanism](), refused);
      node.callerOf(current);
    }
  });

  test(`${mechanism}: a login is asked to retry until the keys exist`, async () => {
    const cluster = new TestCluster();
    await assert.rejects(cluster.addNode()[mechanism](), { code: 'NOT_AVAILABLE', message: /no token keys yet/ });
  });
}

test('a login does not wait long for controllers that do not respond', async () => {
  const cluster = await TestCluster.start();
  const node = cluster.addNode({}, { latest: { reach: () => new Promise(() => undefined) } });
  const login = node.plain();
  cluster.advance(500);
  assert.equal(node.callerOf(await login).principal, 'User:alice');
});

test('another node can finish a conversation, even if it lacks the user or the key', async () => {
  const cluster = await TestCluster.start();
  const [first, second] = [cluster.addNode(), cluster.addNode()];
  second.isLagging = true;
  for (const change of [() => cluster.setUser('alice', 'secret'), () => cluster.addKey(2)]) {
    await change();
    const response = await second.call('authenticate', await finalStep(first));
    assert.equal(first.callerOf(tokenOf(response)).principal, 'User:alice');
  }
});

test('a final message cannot be replayed at the same node, nor anywhere after 30 s', async () => {
  const cluster = await TestCluster.start();
  const [node, other] = [cluster.addNode(), cluster.addNode()];
  const request = await finalStep(node);
  await node.call('authenticate', request);
  cluster.advance(29_999);
  await node.scram();
  await assert.rejects(node.call('authenticate', request), refused);
  assert.equal(cluster.lastReason, 'the final message was replayed');
  cluster.advance(1);
  await assert.rejects(other.call('authenticate', request), refused);
  assert.equal(cluster.lastReason, 'the conversation has expired');
});

for (const [name, from, to, reason] of [
  ['a prefixed nonce', ',r=', ',r=x', 'the nonce was changed'],
  ['an extended nonce', ',p=', 'x,p=', 'the nonce was changed'],
  ['another GS2 header', 'c=biws', 'c=eSws', 'the GS2 header was changed'],
  ['an extension that was not signed', ',p=', ',x=1,p=', 'the password is wrong'],
]) {
  test(`a final message with ${name} is refused`, async () => {
    const cluster = await TestCluster.start();
    const node = cluster.addNode();
    const request = await finalStep(node);
    const authData = Buffer.from(text(request.authData).replace(from, to));
    await assert.rejects(node.call('authenticate', { ...request, authData }), refused);
    assert.equal(cluster.lastReason, reason);
  });
}

test('edited, truncated and foreign conversation IDs are refused, and so are tokens in their place', async () => {
  const cluster = await TestCluster.start();
  const node = cluster.addNode();
  const request = await finalStep(node);
  const sealed = request.conversationId;
  const foreign = await finalStep((await TestCluster.start(2)).addNode());
  const invalid = [...sealed.keys()].flatMap((at) => [sealed.with(at, sealed[at] ^ 1), sealed.subarray(0, at || 1)]);
  for (const conversationId of [...invalid, foreign.conversationId, Buffer.from(await node.plain(), 'base64url')]) {
    await assert.rejects(node.call('authenticate', { ...request, conversationId }), refused);
    assert.equal(cluster.lastReason, 'the conversation ID is invalid');
  }
  assert.throws(() => node.callerOf(Buffer.from(sealed).toString('base64url')), refused);
  assert.equal((await node.call('authenticate', request)).authenticated, true);
});

test('a password change between the two steps fails the login', async () => {
  const cluster = await TestCluster.start();
  const node = cluster.addNode();
  const request = await finalStep(node);
  await cluster.setUser('alice', 'new');
  await assert.rejects(node.call('authenticate', request), refused);
});

test('an unknown user gets a stable salt and the usual iteration count, at every node and after key rotation', async () => {
  const cluster = await TestCluster.start();
  await cluster.setUser('bob', 'secret', 5_000);
  await cluster.setUser('carol', 'secret', 5_000);
  const challenge = (name) => cluster.addNode().call('authenticate', firstStep(`n,,n=${name},r=x`));
  const parameters = async (name) => text((await challenge(name)).authData).replace(/^r=\w+,/, '');
  const fake = await parameters('david');
  assert.match(fake, /^s=.{22}==,i=5000$/);
  assert.equal((await challenge('david')).conversationId.length, (await challenge('carol')).conversationId.length);
  cluster.addKey(2);
  cluster.remove({ kind: 'token-key', keyId: 1 });
  assert.equal(await parameters('david'), fake);
  assert.notEqual(await parameters('erica'), fake);
});

test('PLAIN hashes the password of an unknown user too, and refuses one that SASLprep prohibits', async () => {
  const derive = mock.fn(deriveCredential);
  const node = (await TestCluster.start()).addNode({}, { deriveCredential: derive });
  for (const name of ['alice', 'nobody']) await assert.rejects(node.plain(name, 'wrong'), refused);
  assert.deepEqual(
    derive.mock.calls.map((call) => call.arguments[1].iterations),
    [4_096, 4_096],
  );
  await assert.rejects(node.plain('alice', 'secret\n'), refused);
});

test('a burst of correct PLAIN logins waits for one derivation', async () => {
  const derive = mock.fn(deriveCredential);
  const node = (await TestCluster.start()).addNode({}, { deriveCredential: derive });
  await Promise.all(Array.from({ length: 300 }, () => node.plain()));
  assert.equal(derive.mock.callCount(), 1);
});

test('addresses take turns for one hash at a time, and a full queue is not a failed login', async () => {
  const gate = Promise.withResolvers();
  const credential = { storedKey: new Uint8Array(32).fill(1) };
  const derive = mock.fn((password, salt) =>
    gate.promise.then(() => (password === 'secret' ? deriveCredential(password, salt) : credential)),
  );
  const node = (await TestCluster.start()).addNode({}, { deriveCredential: derive });
  const fill = (host) =>
    Array.from({ length: 128 }, (_, n) => assert.rejects(node.plain(`user${n}`, host, { host }), refused));
  const full = { code: 'LIMIT_EXCEEDED', message: /too many PLAIN logins/ };

  const waiting = fill('10.0.0.1');
  for (const n of [1, 2, 3, 4]) await assert.rejects(node.plain('alice', `secret ${n}`), full);
  const others = ['10.0.0.2', '10.0.0.3', '10.0.0.4'];
  waiting.push(...others.flatMap(fill));
  await assert.rejects(node.plain('alice', 'secret', { host: '10.0.0.5' }), full);
  assert.equal(derive.mock.callCount(), 1);

  gate.resolve();
  await Promise.all(waiting);
  assert.deepEqual(
    derive.mock.calls.slice(1, 4).map((call) => call.arguments[0]),
    others,
  );
  await node.plain();
});

test('an unknown mechanism is refused with the list of known ones', async () => {
  const node = (await TestCluster.start()).addNode();
  await assert.rejects(node.call('authenticate', { mechanism: 'GSSAPI' }), {
    code: 'INVALID_REQUEST',
    message: 'unknown mechanism "GSSAPI": expected SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN',
  });
});

test('parallel PLAIN guesses do not outrun the throttle once the password is cached', async () => {
  const node = (await TestCluster.start()).addNode();
  await node.plain();
  const guesses = [...Array.from({ length: 30 }, (_, index) => `guess ${index}`), 'secret'];
  const results = await Promise.allSettled(guesses.map((password) => node.plain('alice', password)));
  assert.match(String(results.at(-1).reason), /too many failed logins/);
});
