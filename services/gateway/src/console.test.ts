/** Tests how the gateway serves the console's files. The console itself is tested in test/console. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fastify } from 'fastify';
import { gatewaySchema } from './config.ts';
import { addConsole, consoleOptionsOf } from './shell/http/console.ts';
import { startBench } from './testing/gateway-bench.ts';

function optionsOf(console, security = { mode: 'open' }) {
  const listen = { client: {}, ops: {} };
  return consoleOptionsOf(
    gatewaySchema.parse({
      controllers: ['127.0.0.1:1'],
      security,
      listen,
      cors: {},
      reflection: {},
      limits: {},
      log: {},
      console,
    }),
  );
}

test('serves the page uncached under a strict policy, and its assets as immutable', async () => {
  await using bench = await startBench();
  const page = await fetch(bench.url);
  assert.equal(page.headers.get('cache-control'), 'no-cache');
  assert.match(
    page.headers.get('content-security-policy'),
    /^default-src 'none'; script-src 'self'; .*connect-src 'self'; .*frame-ancestors 'none'/,
  );
  const paths = (await page.text()).match(/assets\/[^"]+/g);
  const assets = await Promise.all(paths.map((path) => fetch(`${bench.url}/${path}`, { method: 'HEAD' })));
  assert.deepEqual(
    assets.map(({ headers }) => ['content-type', 'content-encoding', 'cache-control'].map((name) => headers.get(name))),
    ['image/svg+xml', 'text/css; charset=utf-8', 'text/javascript; charset=utf-8'].map((type) => [
      type,
      'gzip',
      'public, max-age=31536000, immutable',
    ]),
  );
  for (const [accepted, encoding] of [
    ['gzip, br', 'br'],
    ['br;q=0, gzip;q=0.5', 'gzip'],
  ]) {
    const encoded = await fetch(bench.url, { headers: { 'accept-encoding': accepted } });
    assert.equal(encoded.headers.get('content-encoding'), encoding);
    assert.match(await encoded.text(), /^<!doctype html>/);
  }
  for (const encoding of ['identity', 'gzip;q=0']) {
    const plain = await fetch(bench.url, { headers: { 'accept-encoding': encoding } });
    assert.deepEqual(
      [plain.headers.get('content-encoding'), (await plain.text()).slice(0, 15)],
      [null, '<!doctype html>'],
    );
  }
  for (const path of ['absent.js', '..%2F..%2Fconsole-inputs.json']) {
    const response = await fetch(`${bench.url}/assets/${path}`);
    assert.deepEqual([response.status, await response.json()], [404, { error: 'the console has no such file' }]);
  }
});

test('serves the manual under the same policy, also at the paths that conditions cite', async () => {
  await using bench = await startBench();
  const get = (path) => fetch(`${bench.url}/${path}`, { redirect: 'manual' });
  const policyOf = ({ headers }) => headers.get('content-security-policy');
  assert.equal((await get('docs')).headers.get('location'), 'docs/');
  const front = await get('docs/');
  assert.deepEqual([policyOf(front), front.headers.get('cache-control')], [policyOf(await get('')), 'no-cache']);
  const page = await (await get('docs/using/concepts.md')).text();
  assert.equal(page, await (await get('docs/using/concepts.html')).text());
  const diagram = await get(`docs/${/assets\/cluster[^"]+/.exec(page)[0]}`);
  assert.match(diagram.headers.get('cache-control'), /immutable/);
  assert.match(policyOf(diagram), /^default-src 'none'; script-src 'self'; style-src 'unsafe-inline';/);
  for (const path of ['absent.html', 'using/', '..%2Fmanual-inputs.json']) {
    const response = await get(`docs/${path}`);
    assert.deepEqual([response.status, await response.json()], [404, { error: 'the manual has no such file' }]);
  }
});

test('the page may call the OIDC issuer and the configured origins, which must be origins', async () => {
  const security = { mode: 'secured', oidc: { issuer: 'https://login.example.com/realm', audience: 'fleetmq' } };
  await using app = fastify();
  addConsole(app, optionsOf({ 'connect-origins': ['https://tokens.example.com'] }, security));
  const { headers } = await app.inject('/');
  assert.ok(
    headers['content-security-policy'].includes(
      "connect-src 'self' https://login.example.com https://tokens.example.com;",
    ),
  );
  assert.throws(() => optionsOf({ 'connect-origins': ['https://a.example; script-src *'] }), /expected an origin/);
});

test('a setting turns the console off', () => {
  assert.equal(optionsOf({ enabled: false }), undefined);
});
