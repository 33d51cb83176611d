/** OIDC, OTLP and the CLI obey the proxy variables. Only the proxy can reach the `.test` names. The stores have their own tests. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import * as https from 'node:https';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, test } from 'node:test';
import { makeTestCertificate } from '@fleetmq/shared/runtime/testing';
import { findGatewayManual } from '../../apps/cli/src/manual.ts';
import { createJsonFetcher } from '../../packages/security/login/fetch-json.ts';
import { start, traceIdOf, whoAmI } from '../tracing/testing/traced-cluster.ts';

const issuer = makeTestCertificate({ commonName: 'ca' });
const certificate = makeTestCertificate({ commonName: 'server', names: ['outside.test', '127.0.0.1'], issuer });

beforeEach(() => {
  for (const name of Object.keys(process.env)) if (/_proxy$/i.test(name)) delete process.env[name];
});

async function listen(t, server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return server.address().port;
}

/** Tunnels to the same port on loopback, unless `state` has another `response`. */
async function startProxy(t) {
  const state = { tunnels: [], response: 'HTTP/1.1 200 OK\r\n\r\n' };
  const proxy = createServer().on('connect', ({ url }, socket) => {
    state.tunnels.push(url);
    socket.on('error', () => {}).write(state.response);
    t.after(() => socket.destroy());
    if (!state.response.includes('200')) return;
    socket.pipe(connect(Number(url.split(':')[1]), '127.0.0.1').on('error', () => socket.destroy())).pipe(socket);
  });
  process.env.HTTPS_PROXY = `user:hunter2@127.0.0.1:${await listen(t, proxy)}`;
  return state;
}

function caFile(t): string {
  const directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-proxy-'));
  t.after(() => directory.remove());
  writeFileSync(join(directory.path, 'ca.crt'), issuer.cert);
  return join(directory.path, 'ca.crt');
}

const startOrigin = (t) =>
  listen(
    t,
    https.createServer(certificate, (_, response) => response.end('{"keys":[]}')),
  );

test("an OIDC provider is reached through the proxy, and its certificate is checked with the provider's CA", async (t) => {
  const [proxy, port] = [await startProxy(t), await startOrigin(t)];
  const fetchJson = createJsonFetcher(caFile(t));
  assert.deepEqual(await fetchJson(`https://outside.test:${port}/`, t.signal), { keys: [] });
  await assert.rejects(fetchJson(`https://other.test:${port}/`, t.signal), /does not match certificate/);
  await assert.rejects(createJsonFetcher(undefined)(`https://outside.test:${port}/`, t.signal), /unable to verify/);

  Object.assign(process.env, { NODE_USE_ENV_PROXY: '1', NO_PROXY: '127.0.0.0/8' });
  assert.deepEqual(await fetchJson(`https://127.0.0.1:${port}/`, t.signal), { keys: [] });
  assert.equal(proxy.tunnels.length, 3);
});

test('a proxy that refuses or stalls fails the request, and the error does not show its password', async (t) => {
  const proxy = await startProxy(t);
  for (const response of ['HTTP/1.1 407 Denied\r\n\r\n', '']) {
    proxy.response = response;
    const reason = response === '' ? /^(?!.*hunter2).*timed out/ : /^(?!.*hunter2).*407/;
    await assert.rejects(createJsonFetcher(undefined)('https://outside.test/', t.signal), reason);
  }
});

test("the CLI looks for a gateway's manual through the proxy", async (t) => {
  await startProxy(t);
  const url = `https://outside.test:${await startOrigin(t)}`;
  assert.equal(await findGatewayManual([url], { ca: issuer.cert }, t.signal), `${url}/docs/`);
});

for (const [host, variables, isProxied] of [
  ['outside.test', {}, true],
  ['127.0.0.1', {}, false],
  ['127.0.0.1', { NODE_USE_ENV_PROXY: '1', NO_PROXY: '127.0.0.0/8' }, false],
]) {
  test(`OTLP to ${host} with ${JSON.stringify(variables)} ${isProxied ? 'uses' : 'bypasses'} the proxy`, async (t) => {
    const proxy = await startProxy(t);
    const environment = (url) => ({
      OTEL_EXPORTER_OTLP_ENDPOINT: url.replace('127.0.0.1', host),
      OTEL_EXPORTER_OTLP_CERTIFICATE: caFile(t),
      ...variables,
    });
    await using cluster = await start(t, environment, { tls: certificate });
    await whoAmI(cluster.fleet.url, traceIdOf(1));
    await cluster.receiver.trace(traceIdOf(1), 1);
    assert.equal(proxy.tunnels.length > 0, isProxied);
  });
}
