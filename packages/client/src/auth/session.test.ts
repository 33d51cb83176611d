/** Token renewal on virtual time, through a whole client whose server is a function. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create } from '@bufbuild/protobuf';
import { durationFromMs, timestampFromMs } from '@bufbuild/protobuf/wkt';
import { DomainError } from '@fleetmq/shared';
import { Client } from '../client.ts';
import { createChannelPool } from '../rpc/channel.ts';
import { TestTime } from '../testing/test-time.ts';

/** Tokens are `t1`, `t2` and so on, and last 10 s. `used` lists the token of every call except WhoAmI. */
function setUp({ provide = undefined, auth = undefined, skewMs = 0 } = {}) {
  const time = new TestTime();
  const server = { expiries: new Map(), used: [], provided: 0, refusesCalls: false };
  const issue = () => {
    const token = `t${server.expiries.size + 1}`;
    server.expiries.set(token, time.clock.wallMs() + 10_000);
    return token;
  };
  const unary = async (method, _request, { token }) => {
    const isWhoAmI = method.name === 'WhoAmI';
    if (!isWhoAmI) server.used.push(token);
    const expiresAtMs = server.expiries.get(token) ?? 0;
    if (expiresAtMs <= time.clock.wallMs() || (server.refusesCalls && !isWhoAmI)) {
      throw new DomainError('UNAUTHENTICATED', 'invalid credentials');
    }
    if (server.denies?.(token) && !isWhoAmI) throw new DomainError('UNAUTHORIZED', 'denied');
    const expiresAt = timestampFromMs(expiresAtMs + skewMs);
    const expiresIn = durationFromMs(expiresAtMs - time.clock.wallMs());
    return create(method.output, isWhoAmI ? { expiresAt, expiresIn } : {});
  };
  const token = (context) => (provide ?? issue)(++server.provided, issue, context);
  const pool = createChannelPool((address) => ({ address, unary }));
  const entrance = { kind: 'gateway', urls: ['https://gateway'] };
  const client = new Client({ auth: auth ?? { token } }, { entrance, pool, ports: time });
  /** Makes a call, lets `ms` pass, and returns the call's error if it has failed. */
  const ping = async (ms = 0) => {
    let outcome = 'pending';
    client.ping().then(
      () => (outcome = 'ok'),
      (error) => (outcome = error),
    );
    await time.pass(ms);
    return outcome;
  };
  return { time, server, client, ping };
}

test('concurrent calls share one token, which is renewed in the background before it expires', async () => {
  const { time, server, ping } = setUp();
  await Promise.all([ping(), ping(), ping()]);
  await time.pass(5900);
  await ping(1200);
  assert.equal(server.provided, 1);
  await Promise.all([ping(), ping()]);
  await ping();
  assert.deepEqual(server.used, ['t1', 't1', 't1', 't1', 't1', 't1', 't2']);
  assert.equal(server.provided, 2);
});

test('an idle client does not renew, and never sends its expired token', async () => {
  const { time, server, ping } = setUp();
  await ping();
  await time.pass(60_000);
  assert.equal(server.provided, 1);
  assert.equal(await ping(), 'ok');
  assert.deepEqual(server.used, ['t1', 't2']);
});

test('a revoked token is replaced once for all calls', async () => {
  const { server, ping } = setUp();
  await ping();
  server.expiries.set('t1', 0);
  const first = ping();
  assert.equal(await ping(100), 'ok');
  await first;
  assert.deepEqual(server.used, ['t1', 't1', 't1', 't2', 't2']);
});

test('if the replacement is refused too, the call fails at once', async () => {
  const { server, ping } = setUp();
  server.refusesCalls = true;
  const error = await ping(100);
  assert.deepEqual([error.code, error.retriable, server.used], ['UNAUTHENTICATED', false, ['t1', 't2']]);
});

test('a token that is a string is not retried', async () => {
  const { server, ping } = setUp({ auth: { token: 'stale' } });
  assert.equal((await ping()).code, 'UNAUTHENTICATED');
  assert.deepEqual(server.used, ['stale']);
});

test('a provider that fails at first fails the call, and later failures are retried', async () => {
  let isDown = true;
  const provide = (_count, issue) => (isDown ? Promise.reject(new TypeError('fetch failed')) : issue());
  const { time, server, client, ping } = setUp({ provide });
  assert.match((await ping(1000)).message, /^auth\.token\(\) failed: fetch failed$/);
  isDown = false;
  assert.equal(await ping(20_000), 'ok');
  isDown = true;
  const pinged = client.ping();
  await time.pass(5000);
  assert.ok(server.provided > 5 && server.provided < 25, `${server.provided} calls`);
  isDown = false;
  await time.pass(1000);
  await pinged;
});

test('a provider can end the retries, and one that hangs is abandoned', async () => {
  const signals = [];
  const provide = (count, issue, { signal }) => {
    if (count === 1) return issue();
    if (count === 3) throw new DomainError('UNAUTHENTICATED', 'signed out');
    signals.push(signal);
    return new Promise(() => undefined);
  };
  const { ping } = setUp({ provide });
  await ping(20_000);
  const hung = await ping(31_000);
  assert.deepEqual([hung.code, hung.outcomeUnknown, signals[0].aborted], ['NOT_AVAILABLE', false, true]);
  assert.equal((await ping()).message, 'signed out');
});

test('an invalid or refused result of a provider is named, but not quoted', async () => {
  const invalid = await setUp({ provide: () => 'Bearer secret' }).ping();
  assert.match(invalid.message, /^the result of auth\.token\(\) is invalid, expected a token alone, without "Bearer"/);
  const { server, ping } = setUp({ provide: () => 'secret' });
  assert.equal((await ping()).message, 'the cluster refused the token: invalid credentials');
  assert.equal(server.provided, 2);
});

test('a wrong clock costs no retry', async () => {
  for (const skewMs of [-3_600_000, 3_600_000]) {
    const { server, ping } = setUp({ skewMs });
    for (let second = 0; second < 35; second++) assert.equal(await ping(1000), 'ok');
    assert.equal(server.used.length, 35);
  }
});

test('denied calls share one renewal, and only renewals that do not help are limited', async () => {
  const { time, server, ping } = setUp();
  await ping();
  for (let round = 1; round <= 10; round++) {
    server.denies = (token) => token === `t${round}`;
    assert.deepEqual([await Promise.all([ping(), ping()]), server.provided], [['ok', 'ok'], round + 1]);
  }
  server.denies = () => true;
  for (let call = 0; call < 50; call++) assert.equal((await ping()).code, 'UNAUTHORIZED');
  assert.equal(server.provided, 14);
  await time.pass(5000);
  server.denies = (token) => token === 't14';
  assert.equal(await ping(), 'ok');
});

test('if the token function fails after a denial, the denial is reported and the token stays', async () => {
  const { server, client, ping } = setUp({ provide: (count, issue) => (count === 1 ? issue() : assert.fail('down')) });
  await ping();
  server.denies = () => true;
  assert.equal((await ping()).code, 'UNAUTHORIZED');
  await assert.rejects(client.renewToken(), /down/);
  server.denies = undefined;
  assert.equal(await ping(), 'ok');
});

test('renewToken() does not settle for a renewal that began before it', async () => {
  const { server, client, ping } = setUp();
  await Promise.all([client.renewToken(), client.renewToken(), client.renewToken()]);
  await ping();
  assert.deepEqual(server.used, ['t2']);
  await assert.rejects(setUp({ auth: { token: 'fixed' } }).client.renewToken(), { code: 'INVALID_REQUEST' });
});
