/** The web client's retries on virtual time, with a gateway that is a function. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create } from '@bufbuild/protobuf';
import { DomainError } from '@fleetmq/shared';
import { Client } from '../client.ts';
import { allParts } from '../testing/all-parts.ts';
import { TestTime } from '../testing/test-time.ts';
import { createChannelPool } from './channel.ts';

function setUp({ time = new TestTime(), canGoOffline = true, ...options } = {}) {
  const gateway = { isUp: true, attempts: 0, refusal: undefined };
  const unary = async ({ output }) => {
    gateway.attempts++;
    if (!gateway.isUp) throw new DomainError('NOT_AVAILABLE', 'no response', { outcomeUnknown: true });
    return create(output, { expiresIn: { seconds: 10n } });
  };
  async function* rawServerStream(method) {
    await unary(method);
    if (gateway.refusal) throw gateway.refusal;
    yield new Uint8Array();
  }
  const pool = createChannelPool((address) => ({ address, unary, rawServerStream }));
  const entrance = { kind: 'gateway', urls: ['https://gateway'] };
  const client = new Client(options, { entrance, pool, ports: time, parts: allParts, canGoOffline });
  function open(more) {
    const feed = { outcome: 'pending', atMs: 0 };
    const settle = (outcome) => Object.assign(feed, { outcome, atMs: time.clock.monotonicMs() });
    client
      .events({ topic: 't', ...more })
      [Symbol.asyncIterator]()
      .next()
      .then(
        ({ value }) => settle(value.type),
        ({ code }) => settle(code),
      );
    return feed;
  }
  return { time, gateway, client, open };
}

for (const [name, options, feedOptions, expected] of [
  ['the defaults of the web client', {}, {}, 'connected'],
  ["the client's own timeout", { timeoutMs: 5000 }, {}, 'NOT_AVAILABLE'],
  ["the feed's own timeout", {}, { unavailableTimeoutMs: 5000 }, 'NOT_AVAILABLE'],
  ["Node's defaults", { canGoOffline: false }, {}, 'connected'],
  ['a timeout in Node', { canGoOffline: false }, { unavailableTimeoutMs: 5000 }, 'NOT_AVAILABLE'],
]) {
  test(`a feed that is opened offline, with ${name}`, async () => {
    const { time, gateway, client, open } = setUp(options);
    const states = [client.connectionState];
    client.on('connection', (state) => states.push(state));
    client.on('connection', () => states.push('removed'))();
    await client.ping();
    gateway.isUp = false;
    const feed = open(feedOptions);
    await time.pass(600_000);
    gateway.isUp = true;
    await time.pass(11_000);
    assert.equal(feed.outcome, expected);
    await client.ping();
    await client.close();
    assert.deepEqual(states, ['connecting', 'connected', 'reconnecting', 'connected', 'closed']);
  });
}

test('the default timeout runs if the gateway has never responded, or responds with errors', async () => {
  for (const isUp of [false, true]) {
    const { time, gateway, client, open } = setUp();
    await time.pass(1000);
    Object.assign(gateway, { isUp, refusal: new DomainError('NOT_AVAILABLE', 'no leader') });
    if (isUp) await client.ping();
    const feed = open();
    await time.pass(121_000);
    assert.equal(feed.outcome, 'NOT_AVAILABLE');
  }
});

test("a token function's two minutes do not run offline", async () => {
  for (const [token, expected] of [
    ['valid', 'connected'],
    ['', 'INVALID_CONFIG'],
  ]) {
    let result = 'first';
    const { time, gateway, client, open } = setUp({ auth: { token: () => result } });
    await client.ping();
    await time.pass(20_000);
    [gateway.isUp, result] = [false, ''];
    const feed = open({ unavailableTimeoutMs: Infinity });
    await time.pass(600_000);
    assert.equal(feed.outcome, 'pending');
    [gateway.isUp, result] = [true, token];
    await time.pass(150_000);
    assert.equal(feed.outcome, expected);
  }
});

test('the pages of a restarted server try rarely, and return gradually', async () => {
  const time = new TestTime();
  const pages = Array.from({ length: 200 }, () => setUp({ time }));
  await Promise.all(pages.map(({ client }) => client.ping()));
  for (const { gateway } of pages) gateway.isUp = false;
  const feeds = pages.map(({ open }) => open());
  await time.pass(10_000);
  for (const { gateway } of pages) gateway.isUp = true;
  await time.pass(11_000);
  assert.ok(feeds.every(({ outcome }) => outcome === 'connected'));
  assert.ok(pages.every(({ gateway }) => gateway.attempts < 15));
  for (const { length } of Map.groupBy(feeds, ({ atMs }) => Math.floor(atMs / 1000)).values())
    assert.ok(length < 60, `${length}`);
});

for (const [what, fail] of Object.entries({
  fails: () => Promise.reject(new Error('HTTP 503')),
  hangs: () => new Promise(() => undefined),
  'returns an error page': () => '<h1>Back soon</h1>',
})) {
  test(`an end user's page waits, and says so, while its token endpoint ${what}`, async ({ mock }) => {
    const warn = mock.method(console, 'warn', () => undefined);
    const token = mock.fn(() => 'usr_1');
    const { time, client, open } = setUp({ auth: { token } });
    await client.ping();
    token.mock.mockImplementation(fail);
    await time.pass(11_000);
    const feed = open();
    await time.pass(600_000);
    assert.deepEqual([feed.outcome, client.connectionState, warn.mock.callCount()], ['pending', 'reconnecting', 1]);
    assert.ok(token.mock.callCount() < 200, `${token.mock.callCount()} requests`);
    token.mock.mockImplementation(() => 'usr_2');
    await time.pass(41_000);
    assert.deepEqual([feed.outcome, client.connectionState], ['connected', 'connected']);
    await client.close();
  });
}

for (const code of [undefined, 'UNAUTHENTICATED', 'UNAUTHORIZED']) {
  test(`a revoked page is not connected, with ${code ? `a token function that throws ${code}` : 'a fixed token'}`, async ({
    mock,
  }) => {
    const token = mock.fn(() => 'usr_1');
    const { time, gateway, client, open } = setUp({ auth: { token: code ? token : 'usr_1' } });
    await client.ping();
    token.mock.mockImplementation(() => Promise.reject(new DomainError(code, 'banned')));
    gateway.refusal = new DomainError('UNAUTHENTICATED', 'the token was revoked');
    const feed = open();
    await time.pass(5000);
    await client.loginMethods();
    assert.deepEqual([feed.outcome, client.connectionState], [code ?? 'UNAUTHENTICATED', 'reconnecting']);
    token.mock.mockImplementation(() => 'usr_2');
    await client.ping();
    assert.equal(client.connectionState, 'connected');
  });
}

for (const ending of ['gets one', 'is closed']) {
  test(`a page whose feed gets no response is not connected until the feed ${ending}`, async () => {
    const { time, gateway, client, open } = setUp();
    await client.ping();
    gateway.refusal = new DomainError('NOT_AVAILABLE', 'no response', { outcomeUnknown: true });
    const closing = new AbortController();
    open({ signal: closing.signal });
    for (const _ of [1, 2]) {
      await time.pass(5000);
      await client.ping();
    }
    assert.equal(client.connectionState, 'reconnecting');
    if (ending === 'is closed') closing.abort();
    else gateway.refusal = undefined;
    await time.pass(closing.signal.aborted ? 60_000 : 2000);
    await client.ping();
    assert.equal(client.connectionState, 'connected');
  });
}
