/** The `tls` and `auth` options, and the errors that explain a failed connection. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect as connectTcp, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { startRpcServer } from '@fleetmq/rpc';
import { makeTestCertificate } from '@fleetmq/shared/runtime/testing';
import { connect } from '../node.ts';
import { mount } from '../testing/fake-metadata.ts';
import { connect as connectWeb } from '../web.ts';

const ca = makeTestCertificate({ commonName: 'test CA' });
const otherCa = makeTestCertificate({ commonName: 'other CA' });
const server = makeTestCertificate({ commonName: 'gateway', issuer: ca });
const alice = makeTestCertificate({ commonName: 'alice', issuer: ca });

/** Returns its `host:port`. It advertises one broker, without TLS, on another machine. */
async function listen(t, tls) {
  const typed = {
    getClusterMetadata: () => ({ clusterId: 'c' }),
    getTopicMetadata: () => ({
      topics: [{ name: 't', topic: { name: 't', partitions: [{ partition: 0, leaderId: 1 }] } }],
      brokers: [{ broker: { id: '1' }, endpoints: [{ listener: 'client', host: 'broker.invalid', port: 7500 }] }],
    }),
  };
  const services = [mount(MetadataService, typed, [])];
  const listener = await startRpcServer({ listen: { host: '127.0.0.1', port: 0 }, services, tls });
  t.after(() => listener.close({ drainMs: 0 }));
  return `127.0.0.1:${listener.address.port}`;
}

test('tls implies https, and takes PEM as text, bytes or a list', async (t) => {
  const url = await listen(t, server);
  for (const tls of [{ ca: ca.cert }, { ca: [otherCa.cert, Buffer.from(ca.cert)], servername: 'localhost' }]) {
    await using client = await connect({ url, tls });
    assert.equal((await client.ping()).clusterId, 'c');
  }
});

test('a TLS failure names its cause, and is not retried', async (t) => {
  const secured = await listen(t, server);
  const mutual = await listen(t, { cert: server.cert, key: server.key, ca: ca.cert, clientCertificate: 'required' });
  const plain = await listen(t, undefined);
  const cases = [
    [{ url: `https://${secured}` }, /not signed by a trusted CA/],
    [{ url: secured, tls: { ca: otherCa.cert }, auth: { username: 'a', password: 'b' } }, /not signed by a trusted CA/],
    [{ url: secured, tls: { ca: ca.cert, servername: 'other' } }, /not valid for other: it is for localhost/],
    [{ url: secured }, /the server requires TLS; use an https/],
    [{ url: plain, tls: { ca: ca.cert } }, /the server does not use TLS/],
    [{ url: mutual, tls: { ca: ca.cert } }, /requires a client certificate/],
  ];
  for (const [options, message] of cases) {
    await assert.rejects(connect({ ...options, timeoutMs: 10_000 }), {
      code: 'NOT_AVAILABLE',
      retriable: false,
      message,
    });
  }
  await (await connect({ url: mutual, tls: { ca: ca.cert, cert: alice.cert, key: alice.key } })).close();
});

test('a dropped connection is retried at a proxy that serves both schemes on one port', async (t) => {
  const secured = await listen(t, server);
  const plain = await listen(t, undefined);
  const tlsHandshake = 22;
  let dropsLeft = 0;
  const proxy = createServer((socket) => {
    socket.once('data', (first) => {
      if (dropsLeft-- > 0) return void socket.destroy();
      const [host, port] = (first[0] === tlsHandshake ? secured : plain).split(':');
      const upstream = connectTcp(Number(port), host);
      upstream.write(first);
      pipeline(socket, upstream, socket, () => undefined);
    });
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close());
  for (const tls of [{ ca: ca.cert }, undefined]) {
    dropsLeft = 1;
    await using client = await connect({ url: `127.0.0.1:${proxy.address().port}`, tls });
    assert.equal(client.connectionState, 'connected');
  }
});

test('one gateway with a bad certificate does not keep the client from the next', async (t) => {
  const foreign = await listen(t, makeTestCertificate({ commonName: 'gateway', issuer: otherCa }));
  await (await connect({ url: [foreign, await listen(t, server)], tls: { ca: ca.cert } })).close();
});

test('credentials are not sent without TLS, except to loopback or by choice', async (t) => {
  const auth = { token: 'abc' };
  const refusal = { code: 'INVALID_CONFIG', message: /refusing to send credentials to http:.*allowPlaintextAuth/ };
  for (const url of [
    'mq.invalid:7600',
    'http://127.0.0.1.invalid',
    ['https://a.invalid', 'http://localhost.invalid'],
  ]) {
    for (const open of [connect, connectWeb]) await assert.rejects(open({ url, auth, ping: false }), refusal);
  }
  for (const url of ['localhost:7600', '127.0.0.2:7600', '[::1]:7600']) {
    await (await connect({ url, auth, ping: false })).close();
  }
  await using optedIn = await connect({ url: 'mq.invalid:7600', auth, allowPlaintextAuth: true, ping: false });
  await assert.rejects(optedIn.login({ username: 'a', password: 'b' }), /already has credentials/);
  await using anonymous = await connect({ url: 'mq.invalid:7600', ping: false });
  await assert.rejects(anonymous.login({ username: 'a', password: 'b' }), { code: 'INVALID_CONFIG' });
  await using direct = await connect({ brokers: await listen(t, undefined), auth });
  await assert.rejects(direct.admin.listOffsets('t', 'latest'), refusal);
});

test('invalid options are named, and secrets are never quoted', async () => {
  const cases = [
    [{ auth: 'alice:SECRET' }, /auth is invalid, expected \{ username, password \} or \{ token \}/],
    [{ auth: ['alice', 'SECRET'] }, /auth is invalid/],
    [{ auth: {} }, /either a username and a password, or a token/],
    [{ auth: { token: 'SECRET', password: 'SECRET' } }, /either a username and a password, or a token/],
    [{ auth: { username: 'alice' } }, /password is undefined/],
    [{ auth: { username: 'alice', password: ['SECRET'] } }, /password is invalid/],
    [{ auth: { user: 'alice', password: 'SECRET' } }, /"user": use username/],
    [{ auth: { token: 'SECRET\n' } }, /token is invalid, expected a token alone/],
    [{ tls: true }, /tls is invalid, expected an object/],
    [{ tls: { ca: 'ca.pem' } }, /ca is invalid, expected the contents of a PEM file, not its path/],
    [{ tls: { ca: ca.key } }, /tls\.ca contains no certificate/],
    [{ tls: { cert: alice.cert } }, /both cert and key/],
    [{ tls: { cert: alice.cert, key: 'SECRET' } }, /key is invalid/],
    [{ tls: { cert: alice.cert, key: server.key } }, /not a certificate and its unencrypted key: key values mismatch/],
    [{ tls: {}, url: 'http://localhost:7600' }, /the tls option needs https/],
  ];
  for (const [options, message] of cases) {
    const error = await connect({ url: 'localhost:7600', ping: false, ...options }).catch((thrown) => thrown);
    assert.equal(error.code, 'INVALID_CONFIG');
    assert.match(error.message, message);
    assert.doesNotMatch(inspect(error), /SECRET|PRIVATE KEY/);
  }
  await assert.rejects(connectWeb({ url: 'localhost:7600', tls: {} }), /"tls": use an https/);
});
