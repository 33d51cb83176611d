import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import * as https from 'node:https';
import * as net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import * as tls from 'node:tls';
import { createClient } from '@connectrpc/connect';
import { createConnectTransport, createGrpcTransport, Http2SessionManager } from '@connectrpc/connect-node';
import { Health } from '@fleetmq/gen/grpc/health/v1/health';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { isDomainError, silentLogger } from '@fleetmq/shared';
import { makeTestCertificate } from '@fleetmq/shared/runtime/testing';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type RawContext, rawUnary } from '../call/routes.ts';
import { createLaneTransport } from '../lane/client.ts';
import { createLane } from '../lane/server.ts';
import { bytesOf, textOf, unaryMethod } from '../lane/testing/lane.ts';
import { createHealthState } from './health-service.ts';
import { startRpcServer } from './rpc-server.ts';
import { createSniffingServer } from './rpc-server-listener.ts';
import { loadTlsFiles, type ServerTls, watchTlsFiles } from './tls.ts';

const ca = makeTestCertificate({ commonName: 'test CA' });
const otherCa = makeTestCertificate({ commonName: 'other CA' });
const node = makeTestCertificate({ commonName: 'node', issuer: ca });
const caller = makeTestCertificate({ commonName: 'caller', issuer: ca });
const stranger = makeTestCertificate({ commonName: 'stranger', issuer: otherCa });

async function startTls(serverTls: Partial<ServerTls> = {}) {
  const seen: RawContext[] = [];
  const lane = createLane({
    routes: [
      rawUnary(unaryMethod, async (_request, context) => {
        seen.push(context);
        return bytesOf(context.connection.certificate?.subject ?? 'nobody');
      }),
    ],
  });
  const server = createSniffingServer((request, response) => response.end(`HTTP/${request.httpVersion}`), {
    lane,
    tls: { cert: node.cert, key: node.key, ca: ca.cert, ...serverTls },
    limits: { firstBytesMs: 2_000 },
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as net.AddressInfo;
  return { server, seen, port, url: `https://127.0.0.1:${port}`, [Symbol.asyncDispose]: () => server.drain(0) };
}

async function call(url: string, options: tls.ConnectionOptions): Promise<string> {
  await using client = createLaneTransport({ baseUrl: url, tls: options });
  return textOf(await client.rawUnary(unaryMethod, bytesOf('x')));
}

const isUnavailable = (error: unknown) => isDomainError(error) && error.code === 'NOT_AVAILABLE';

test('the lane verifies the server, and the listener applies its client certificate policy', async () => {
  {
    await using server = await startTls();
    assert.equal(await call(server.url, { ca: ca.cert }), 'nobody');
    assert.equal(server.seen[0]?.connection.encrypted, true);
    await assert.rejects(call(server.url, { ca: otherCa.cert }), isUnavailable);
    await assert.rejects(
      call(server.url.replace('127.0.0.1', 'localhost'), { ca: ca.cert, servername: 'other' }),
      isUnavailable,
    );
    await assert.rejects(call(server.url.replace('https', 'http'), {}), isUnavailable);
  }
  {
    await using server = await startTls({ clientCertificate: 'required' });
    assert.equal(await call(server.url, { ca: ca.cert, cert: caller.cert, key: caller.key }), 'CN=caller');
    await assert.rejects(call(server.url, { ca: ca.cert }), isUnavailable);
    await assert.rejects(call(server.url, { ca: ca.cert, cert: stranger.cert, key: stranger.key }), isUnavailable);
  }
  {
    await using server = await startTls({ clientCertificate: 'optional' });
    assert.equal(await call(server.url, { ca: ca.cert, cert: caller.cert, key: caller.key }), 'CN=caller');
    assert.equal(await call(server.url, { ca: ca.cert }), 'nobody');
    assert.equal(await call(server.url, { ca: ca.cert, cert: stranger.cert, key: stranger.key }), 'nobody');
  }
});

test('ALPN selects HTTP/1.1 or HTTP/2, for Connect and gRPC', async () => {
  const health = createHealthState();
  health.set('', 'serving');
  await using server = await startRpcServer({
    listen: { host: '127.0.0.1', port: 0 },
    tls: { cert: node.cert, key: node.key },
    services: [],
    health,
  });
  const baseUrl = server.address.url;
  assert.ok(baseUrl.startsWith('https://'));
  const nodeOptions = { ca: ca.cert };
  const sessionManager = new Http2SessionManager(baseUrl, {}, nodeOptions);
  const agent = new https.Agent({ keepAlive: true, ca: ca.cert });
  const transports = [
    createGrpcTransport({ baseUrl, nodeOptions, sessionManager }),
    createConnectTransport({ baseUrl, httpVersion: '2', nodeOptions, sessionManager }),
    createConnectTransport({ baseUrl, httpVersion: '1.1', nodeOptions: { agent } }),
  ];
  for (const transport of transports) assert.equal((await createClient(Health, transport).check({})).status, 1);
  sessionManager.abort();
  agent.destroy();
});

test('old TLS versions, plaintext and silence fail the handshake without affecting other clients', async () => {
  await using server = await startTls();
  const attempt = (options: tls.ConnectionOptions): Promise<string | null> =>
    new Promise((resolve) => {
      const socket = tls.connect({ host: '127.0.0.1', port: server.port, ca: ca.cert, ...options }, () => {
        resolve(socket.getProtocol());
        socket.destroy();
      });
      socket.on('error', () => resolve(null));
    });
  assert.equal(await attempt({ minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' }), null);
  assert.equal(await attempt({ maxVersion: 'TLSv1.2', ciphers: 'AES128-SHA' }), null);
  assert.equal(await attempt({ maxVersion: 'TLSv1.2' }), 'TLSv1.2');
  assert.equal(await attempt({}), 'TLSv1.3');
  for (const bytes of ['GET / HTTP/1.1\r\n\r\n', '']) {
    const socket = net.connect(server.port, '127.0.0.1');
    socket.on('error', () => undefined);
    socket.resume();
    if (bytes !== '') socket.write(bytes);
    await new Promise((resolve) => socket.once('close', resolve));
  }
  assert.equal(await call(server.url, { ca: ca.cert }), 'nobody');
});

test('renegotiation is refused, also after a reload', async () => {
  await using server = await startTls();
  const renegotiate = async () => {
    const socket = tls.connect({ host: '127.0.0.1', port: server.port, ca: ca.cert, maxVersion: 'TLSv1.2' }).resume();
    await once(socket, 'secureConnect');
    await new Promise((resolve, reject) => socket.on('error', reject).renegotiate({}, resolve));
  };
  await assert.rejects(renegotiate(), /no renegotiation/);
  server.server.reloadTls({ cert: node.cert, key: node.key });
  await assert.rejects(renegotiate(), /no renegotiation/);
});

test('a reloaded certificate applies to new connections, and open ones keep working', async () => {
  await using server = await startTls();
  await using before = createLaneTransport({ baseUrl: server.url, tls: { ca: ca.cert } });
  await before.rawUnary(unaryMethod, bytesOf('x'));
  const next = makeTestCertificate({ commonName: 'next', issuer: otherCa });
  server.server.reloadTls({ cert: next.cert, key: next.key });
  await before.rawUnary(unaryMethod, bytesOf('x'));
  assert.equal(await call(server.url, { ca: otherCa.cert }), 'nobody');
  await assert.rejects(call(server.url, { ca: ca.cert }), isUnavailable);
});

test('files are read, checked and watched', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'fleetmq-tls-'));
  const files = { certFile: join(folder, 'node.crt'), keyFile: join(folder, 'node.key') };
  const write = async (certificate: { cert: string; key: string }) => {
    await writeFile(files.certFile, certificate.cert);
    await writeFile(files.keyFile, certificate.key);
  };
  const isInvalid = (error: unknown) => isDomainError(error) && error.code === 'INVALID_CONFIG';
  await assert.rejects(loadTlsFiles(files), isInvalid);
  await write({ cert: node.cert, key: caller.key });
  await assert.rejects(loadTlsFiles(files), isInvalid);
  await write(node);
  assert.equal((await loadTlsFiles(files)).cert, node.cert);

  const seen: string[] = [];
  {
    using watch = watchTlsFiles(files, ({ cert }) => seen.push(cert), { pollMs: 20, logger: silentLogger });
    await new Promise((resolve) => setTimeout(resolve, 50));
    await write(caller);
    await waitFor('the new certificate is seen', () => seen.at(-1) === caller.cert);
    await write({ cert: node.cert, key: caller.key });
    await waitFor('the mismatch is reported', () => watch.failure !== undefined);
    await write(node);
    await waitFor('the failure has ended', () => watch.failure === undefined);
  }
  await rm(folder, { recursive: true });
});

test('a listener that asks for certificates without a CA does not start', () => {
  const tlsOptions: ServerTls = { cert: node.cert, key: node.key, clientCertificate: 'required' };
  assert.throws(() => createSniffingServer(() => undefined, { tls: tlsOptions }), /no CA/);
  assert.throws(
    () => createSniffingServer(() => undefined, { tls: { cert: node.cert, key: caller.key } }),
    /cannot be used/,
  );
});

test('a typed client over TLS', async () => {
  await using server = await startTls();
  await using transport = createLaneTransport({ baseUrl: server.url, tls: { ca: ca.cert } });
  await assert.rejects(createClient(StreamingService, transport).closeQuery({}), {
    code: 'NOT_AVAILABLE',
    message: /content type "", not gRPC/,
  });
});

test('an intermediate CA is a trust anchor for servers and clients, and its siblings and its root are not', async () => {
  const [own, sibling] = ['own', 'sibling'].map((commonName) =>
    makeTestCertificate({ commonName, issuer: ca, isCa: true }),
  );
  const issuedBy = (issuer, chain = '') => {
    const { cert, key } = makeTestCertificate({ commonName: 'peer', issuer });
    return { cert: cert + chain, key };
  };
  await using server = await startTls({ ...issuedBy(own, own.cert), ca: own.cert, clientCertificate: 'required' });
  for (const chain of ['', own.cert, own.cert + ca.cert]) {
    assert.equal(await call(server.url, { ca: own.cert, ...issuedBy(own, chain) }), 'CN=peer');
  }
  assert.equal(await call(server.url, { ca: ca.cert, ...issuedBy(own) }), 'CN=peer');
  for (const outsider of [
    issuedBy(sibling, sibling.cert + ca.cert),
    issuedBy(sibling, own.cert),
    issuedBy(ca, ca.cert),
  ]) {
    await assert.rejects(call(server.url, { ca: own.cert, ...outsider }), isUnavailable);
  }
  await assert.rejects(call(server.url, { ca: sibling.cert, ...issuedBy(own) }), /not signed by a trusted CA/);
});
