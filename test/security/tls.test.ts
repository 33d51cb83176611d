/** One node's listeners and pools in secured mode: whom they accept, what they report, and how they reload. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import * as tls from 'node:tls';
import { createClient } from '@connectrpc/connect';
import { createAuthority, issueCertificate } from '@fleetmq/certificates';
import { Health } from '@fleetmq/gen/grpc/health/v1/health';
import { createHealthState, createLaneTransport, openTransportSecurity, startRpcServer } from '@fleetmq/rpc';
import { silentLogger } from '@fleetmq/shared';
import { checkOidcSettings, securitySettings } from '@fleetmq/shared/node';
import { nodeIdentityOf } from '@fleetmq/shared/runtime/identity';
import { makeTestCertificate } from '@fleetmq/shared/runtime/testing';
import { waitFor } from '@fleetmq/shared/testing/wait';

const root = mkdtempSync(join(tmpdir(), 'fleetmq-tls-'));
after(() => rmSync(root, { recursive: true }));

const listen = { host: '127.0.0.1', port: 0 };
const authority = await createAuthority({ name: 'ours' });
const foreign = await createAuthority({ name: 'theirs' });
const ca = authority.cert;
const broker1 = { role: 'broker', id: 1 };
const nodeCertificate = (node, { by = authority, ...more } = {}) =>
  issueCertificate(by, { node, hosts: [listen.host], ...more });

/** Writes the files, and returns their paths. */
function write(texts, directory = mkdtempSync(join(root, 'node-'))) {
  for (const [name, text] of Object.entries(texts)) writeFileSync(join(directory, name), text);
  return Object.fromEntries(Object.keys(texts).map((name) => [name, join(directory, name)]));
}

async function startNode(node = broker1, { texts, clientListener } = {}) {
  await using stack = new AsyncDisposableStack();
  const files = write({ ca, ...(await nodeCertificate(node)), ...texts });
  const settings = securitySettings.parse({ mode: 'secured', tls: { ...files, 'reload-ms': 10 } });
  const logs = [];
  const log = (fields, message) => logs.push(`${message} ${JSON.stringify(fields)}`);
  const logger = { ...silentLogger, info: log, warn: log };
  const self = { ...node, host: listen.host };
  const security = stack.use(await openTransportSecurity({ settings, node: self, clientListener, logger }));
  const health = createHealthState();
  health.set('', 'serving');
  const peers = [];
  const options = { listen, services: [], health, logger, gate: ({ connection }) => void peers.push(connection) };
  const internal = stack.use(await security.listen('internal', options)).address.url;
  const client = stack.use(await security.listen('client', options)).address.url;
  const pool = stack.use(security.createPool({}));
  const logged = (pattern) => waitFor(`${pattern} is logged`, () => logs.some((line) => pattern.test(line)));
  const owned = stack.move();
  return {
    internal,
    client,
    health,
    peers,
    dial: (url) => createClient(Health, pool.get(url.replace('https:', 'http:'))),
    logged,
    replace(next, outcome = /certificate reloaded/) {
      logs.length = 0;
      write(next, join(files.ca, '..'));
      return logged(outcome);
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

async function call(baseUrl, options) {
  await using transport = createLaneTransport({ baseUrl, tls: options });
  await createClient(Health, transport).check({});
}

const refused = (attempt, message) => assert.rejects(attempt, { code: 'NOT_AVAILABLE', message });

test('a node is named by exactly one well-formed SPIFFE URI', () => {
  const of = (subjectAltName) => nodeIdentityOf({ subjectAltName });
  assert.deepEqual(of('DNS:a, URI:spiffe://x/broker/12'), { role: 'broker', id: 12 });
  assert.deepEqual(of('URI:spiffe://x/gateway'), { role: 'gateway' });
  for (const names of [
    undefined,
    'URI:spiffe://x/broker/01',
    'URI:spiffe://x/broker/1/more',
    'URI:spiffe://x/client/1',
    'URI:spiffe://x/broker/1, URI:spiffe://x/controller/1',
    'DNS:"a\\u002c URI:spiffe://x/broker/1"',
  ])
    assert.equal(of(names), undefined, names);
});

describe('listeners', () => {
  test('report the identity of a node, a client and an anonymous peer', async () => {
    await using node = await startNode();
    await using gateway = await startNode({ role: 'gateway' });
    const alice = await issueCertificate(authority, { client: 'alice', validForMs: 3_600_000 });
    await gateway.dial(node.internal).check({});
    await call(node.client, { ca, ...alice });
    await call(node.client, { ca });
    assert.deepEqual(
      node.peers.map(({ node, commonName }) => [node, commonName]),
      [
        [{ role: 'gateway' }, 'gateway'],
        [undefined, 'alice'],
        [undefined, undefined],
      ],
    );
    assert.equal(node.peers[1].certificateExpiresAtMs, new X509Certificate(alice.cert).validToDate.getTime());
  });

  test('refuse plaintext, old protocols and bad certificates, and our client names the cause', async () => {
    await using node = await startNode();
    const expired = await issueCertificate(authority, { client: 'alice', validForMs: -1_000 });
    const stranger = await issueCertificate(foreign, { client: 'alice' });
    for (const url of [node.internal, node.client]) {
      await refused(call(url, { ca, ...expired }), /our certificate, which expired at 20/);
      await refused(call(url, { ca, ...stranger }), /check that it trusts the CA that issued it \("theirs"\)/);
      await refused(call(url.replace('https:', 'http:')), /if it requires TLS, use an https:/);
      const old = { minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' };
      const [error] = await once(tls.connect({ ...listen, port: Number(new URL(url).port), ca, ...old }), 'error');
      assert.match(error.code, /PROTOCOL_VERSION/);
    }
    await refused(call(node.internal, { ca }), /the server requires a client certificate/);
    await node.logged(/TLS handshake failed.*CERT_HAS_EXPIRED/);
    assert.deepEqual(node.peers, []);
  });

  test('a client listener can serve a public certificate or plaintext', async () => {
    const { cert: certFile, key: keyFile } = write(await nodeCertificate(broker1, { by: foreign }));
    await using node = await startNode(broker1, { clientListener: { certFile, keyFile } });
    await call(node.client, { ca: foreign.cert, ...(await issueCertificate(authority, { client: 'alice' })) });
    assert.equal(node.peers[0].commonName, 'alice');
    await node.dial(node.internal).check({});

    await using behindIngress = await startNode(broker1, { clientListener: 'plaintext' });
    assert.match(`${behindIngress.client} ${behindIngress.internal}`, /^http:\S+ https:/);
    await refused(call(behindIngress.client.replace('http:', 'https:'), { ca }), /does not use TLS, use an http:/);
  });
});

describe('dialing', () => {
  const serve = (material) => startRpcServer({ listen, services: [], tls: material });

  test("a client says what is wrong with a server's certificate", async () => {
    for (const [material, message] of [
      [await nodeCertificate(broker1, { validForMs: -1_000 }), /certificate or its CA has expired/],
      [await nodeCertificate(broker1, { by: foreign }), /not signed by a trusted CA/],
      [await nodeCertificate(broker1, { hosts: ['a.example'] }), /not valid for 127.0.0.1: it is for a.example/],
    ]) {
      await using server = await serve(material);
      await refused(call(server.address.url, { ca }), message);
    }
  });

  test('a common name does not stand in for a SAN', async () => {
    await using server = await serve(await nodeCertificate(broker1, { hosts: [] }));
    await refused(call(server.address.url, { ca, servername: 'broker-1' }), /no subject alternative name/);
  });

  test('a client refuses a server that offers only TLS 1.1', async (t) => {
    const old = { minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' };
    const server = tls.createServer({ ...(await nodeCertificate(broker1)), ...old }).listen(listen);
    t.after(() => server.close());
    await once(server, 'listening');
    await refused(call(`https://127.0.0.1:${server.address().port}`, { ca }), /does not support TLS 1.2 or later/);
  });

  test('a node accepts only the kinds of node that it calls, at their own hosts', async () => {
    const otherCa = makeTestCertificate({ commonName: 'second CA' });
    await using broker = await startNode(broker1, { texts: { ca: ca + otherCa.cert } });
    await using controller = await startNode({ role: 'controller', id: 1 });
    await broker.dial(controller.internal).check({});
    await refused(controller.dial(broker.internal).check({}), /expected a controller, but .* is for broker 1/);
    for (const [material, message] of [
      [await nodeCertificate({ role: 'gateway' }), /expected a controller or broker, but .* is for any gateway/],
      [makeTestCertificate({ commonName: 'web', issuer: otherCa }), /no URI SAN that identifies a node/],
      [await nodeCertificate(broker1, { hosts: ['a.example'] }), /not valid for 127.0.0.1/],
    ]) {
      await using server = await serve(material);
      await refused(broker.dial(server.address.url).check({}), message);
    }
  });
});

describe('startup', () => {
  test('a node refuses a certificate that its peers would refuse', async () => {
    for (const [texts, message] of [
      [
        await nodeCertificate({ role: 'controller', id: 1 }),
        /cert: the certificate is for controller 1, but this is broker 1/,
      ],
      [await nodeCertificate({ role: 'broker', id: 2 }), /is for broker 2, but this is broker 1/],
      [await issueCertificate(authority, { client: 'alice' }), /does not identify a node/],
      [await nodeCertificate(broker1, { validForMs: -1_000 }), /expired at 20/],
      [await nodeCertificate(broker1, { by: foreign }), /cannot be verified with the CAs in \S+ca /],
      [await nodeCertificate(broker1, { hosts: ['a.example'] }), /not valid for 127.0.0.1/],
      [{ key: foreign.key }, /and key \S+key cannot be used/],
      [{ key: '' }, /and key \S+key cannot be used/],
      [{ ca: 'not PEM' }, /ca cannot be used: no PEM certificate/],
      [{ ca: ca + foreign.cert.slice(0, 200) }, /ca cannot be used/],
    ]) {
      await assert.rejects(startNode(broker1, { texts }), { code: 'INVALID_CONFIG', message });
    }
    await using _ = await startNode(broker1, { texts: await nodeCertificate({ role: 'broker' }) });
  });

  test('missing and contradictory settings are named', async () => {
    const issuer = 'https://login.example';
    for (const [values, message] of [
      [{ mode: 'secured', tls: { ca: 'x' } }, /secured requires security.tls.cert, security.tls.key/],
      [{ mode: 'secured', tls: { ca: 'x', cert: join(root, 'none'), key: 'x' } }, /cannot read \S+none: ENOENT/],
      [{ mode: 'open', tls: { cert: 'x' } }, /TLS also requires security.tls.ca, security.tls.key/],
      [{ mode: 'open', oidc: { issuer } }, /requires security.oidc.audience/],
      [{ mode: 'open', oidc: { audience: 'a' } }, /audience requires security.oidc.issuer/],
      [
        { mode: 'open', oidc: { issuer, audience: 'a', 'jwks-url': 'http://keys.example' } },
        /jwks-url must be an https/,
      ],
    ]) {
      const settings = securitySettings.parse(values);
      const start = async () => {
        checkOidcSettings(settings);
        await openTransportSecurity({ settings, node: broker1, logger: silentLogger });
      };
      await assert.rejects(start, { code: 'INVALID_CONFIG', message });
    }
  });
});

describe('reloading', () => {
  test('new calls use a renewed certificate, while open streams continue', async () => {
    await using server = await startNode();
    await using caller = await startNode({ role: 'broker', id: 2 });
    const stream = caller.dial(server.internal).watch({})[Symbol.asyncIterator]();
    assert.equal((await stream.next()).value.status, 1);

    await server.replace(await nodeCertificate(broker1));
    await caller.replace(await nodeCertificate({ role: 'broker' }));
    await caller.dial(server.internal).check({});
    assert.deepEqual(
      server.peers.map(({ commonName }) => commonName),
      ['broker-2', 'broker'],
    );
    server.health.set('', 'not_serving');
    assert.equal((await stream.next()).value.status, 2);
  });

  test('a bad replacement is reported, and applies once the other files match it', async () => {
    await using node = await startNode();
    await node.replace(await nodeCertificate(broker1, { by: foreign }), /keeping the old one.*cannot be verified/);
    await call(node.client, { ca });
    await node.replace({ ca: foreign.cert });
    await call(node.client, { ca: foreign.cert });
    await refused(call(node.internal, { ca: foreign.cert, ...(await nodeCertificate(broker1)) }), /trusts the CA/);
  });
});
