import assert from 'node:assert/strict';
import { get } from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { silentLogger } from '@fleetmq/shared';
import { MetricsRegistry, Readiness, securitySettings, startOps } from '@fleetmq/shared/node';
import { createHostGuard } from './host-guard.ts';
import { openTransportSecurity } from './transport-security.ts';

const page = (host) => ({ host, origin: `http://${host}` });
const browserGet = { host: 'page.example', 'user-agent': 'Mozilla/5.0 (X11)', 'accept-language': 'en' };

for (const [what, headers, isRefused] of [
  ['a page with a foreign name', page('page.example:7600'), true],
  ['the same over HTTP/2', { ':authority': 'page.example', origin: 'http://page.example' }, true],
  ['a page that hides its origin', { host: 'page.example', origin: 'null' }, true],
  ['a page that claims a proxy', { ...page('page.example'), 'x-forwarded-proto': 'https' }, true],
  ['a name that begins like localhost', page('localhost.example'), true],
  ['a name that begins like an address', page('127.0.0.1.example'), true],
  ["a browser's GET", browserGet, true],
  ['localhost', page('LOCALHOST.:7600'), false],
  ['a name below localhost', page('app.localhost'), false],
  ['an IPv4 address', page('10.0.0.1:7600'), false],
  ['an IPv6 address', page('[::1]:7600'), false],
  ['an allowed name', page('mq.test:8080'), false],
  ['an origin that CORS allows', { host: 'alias.test', origin: 'http://app.test' }, false],
  ["Node's fetch", { host: 'alias.test', 'user-agent': 'node', 'accept-language': '*' }, false],
  ['PowerShell', { host: 'alias.test', 'user-agent': 'Mozilla/5.0 PowerShell/7.4' }, false],
  ['a proxy that rewrites Host', { host: '127.0.0.1:7600', origin: 'http://mq.example' }, false],
  ['a proxy that adds Via', { ...page('mq.example'), via: '1.1 proxy' }, false],
  ['a proxy that terminates TLS', { host: 'mq.example', origin: 'https://mq.example' }, false],
  ['a GET through such a proxy', { ...browserGet, 'sec-fetch-site': 'none' }, false],
]) {
  test(`${what} is ${isRefused ? 'refused' : 'served'}`, () => {
    const allowsOrigin = (origin) => origin === 'http://app.test';
    const guard = createHostGuard({ listenHost: '127.0.0.1', allowedHosts: ['MQ.test'], allowsOrigin });
    assert.equal(guard(headers)?.code, isRefused ? 'UNAUTHORIZED' : undefined);
  });
}

test("every address is guarded, and those beyond loopback also serve services' names", () => {
  const foreign = ['page.example', 'svc.example', 'internal.example', 'printer.local'];
  const services = ['gateway', 'mq.shop.svc', 'mq-0.mq.shop.svc.cluster.local', 'host.docker.internal'];
  const refusedAt = (listenHost) =>
    [...foreign, ...services].filter((name) => createHostGuard({ listenHost })(page(`${name}:7600`)));
  for (const host of ['localhost', '127.0.0.2', '::1']) assert.deepEqual(refusedAt(host), [...foreign, ...services]);
  for (const host of ['0.0.0.0', '::', '10.0.0.1', 'fe80::1']) assert.deepEqual(refusedAt(host), foreign);
  assert.equal(createHostGuard({ listenHost: 'mq.example' })(page('mq.example')), undefined);
  assert.equal(
    createHostGuard({ listenHost: '0.0.0.0' })({ host: 'mq.example', 'user-agent': 'Prometheus/3' }),
    undefined,
  );
  assert.equal(createHostGuard({ listenHost: '127.0.0.1', allowedHosts: ['*'] }), undefined);
});

test('RPC and ops listeners name the setting that allows a host', async () => {
  const settings = securitySettings.parse({ mode: 'open', 'allowed-hosts': ['mq.test'] });
  using security = await openTransportSecurity({ settings, node: { role: 'gateway' }, logger: silentLogger });
  const listen = { host: '127.0.0.1', port: 0 };
  const createHandler = () => (_request, response) => response.end();
  await using rpc = await security.listen('client', { listen, services: [], createHandler });
  const hostGuard = security.hostGuard(listen.host);
  await using ops = await startOps({
    ...listen,
    hostGuard,
    readiness: new Readiness([]),
    metrics: new MetricsRegistry(),
  });
  for (const { port } of [rpc.address, ops]) {
    const request = (name) =>
      new Promise((resolve) => get({ ...listen, port, path: '/livez', headers: page(name), agent: false }, resolve));
    const refused = await request('page.example');
    assert.equal(refused.statusCode, 403);
    assert.match(await text(refused), /page\.example.*add that name to security\.allowed-hosts/);
    assert.equal((await request('mq.test')).resume().statusCode, 200);
  }
});
