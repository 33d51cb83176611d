import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { execute } from '../testing/terminal.ts';

const dir = mkdtempSync(join(tmpdir(), 'fleetmq-certs-'));
const read = (name) => readFileSync(join(dir, name), 'utf8');
const certs = (...args) => execute(['certs', ...args, ...(args.includes('--dir') ? [] : ['--dir', dir])]);

async function succeed(...args) {
  const { code, out, err } = await certs(...args, '-o', 'json');
  assert.equal(code, 0, err);
  return JSON.parse(out);
}

before(async () => {
  await succeed('ca');
  await succeed('node', 'broker', '1', '--host', 'Bücher.example,10.0.0.1', '--host', '::ffff:10.0.0.1,[::1]');
  await succeed('client', 'alice', '--valid-for', '10d');
});
after(() => rmSync(dir, { recursive: true }));

test('certificates name their node or client, and only their owner can read the keys', async () => {
  assert.equal(
    new X509Certificate(read('broker-1.crt')).subjectAltName,
    'URI:spiffe://fleetmq/broker/1, DNS:xn--bcher-kva.example, IP Address:10.0.0.1, ' +
      'IP Address:0:0:0:0:0:FFFF:A00:1, IP Address:0:0:0:0:0:0:0:1',
  );
  const shown = await succeed('show');
  assert.deepEqual(
    shown.map(({ identity }) => identity),
    ['broker 1', 'CA "FleetMQ CA"', 'User:CN=alice'],
  );
  const days = shown.map(({ expiresAt }) => Math.round((Date.parse(expiresAt) - Date.now()) / 86_400_000));
  assert.deepEqual(days, [365, 3650, 10]);
  for (const name of ['ca', 'broker-1', 'client-alice'])
    assert.equal(statSync(join(dir, `${name}.key`)).mode & 0o777, 0o600);
});

const needsOpenssl = { skip: spawnSync('openssl', ['version']).status !== 0 && 'openssl is not installed' };

test("they pass OpenSSL's strict checks, and a client's cannot act as a server", needsOpenssl, () => {
  const verify = (purpose, file) =>
    execFileSync('openssl', ['verify', '-x509_strict', '-purpose', purpose, '-CAfile', 'ca.crt', file], {
      cwd: dir,
      stdio: 'pipe',
    });
  verify('sslserver', 'broker-1.crt');
  verify('sslclient', 'broker-1.crt');
  verify('sslclient', 'client-alice.crt');
  assert.throws(() => verify('sslserver', 'client-alice.crt'), /purpose/);
});

test('--expires-within fails for the certificates that are due', async () => {
  assert.equal((await certs('show', '--expires-within', '9d')).code, 0);
  const { code, err } = await certs('show', '--expires-within', '11d');
  assert.equal(code, 1);
  assert.match(err, /1 certificate must be renewed: \S+client-alice\.crt/);
});

test('a common name is kept exactly, and cannot choose the path of its files', async () => {
  const out = join(dir, 'names');
  for (const name of ['../x', '#0c0161', '"a", O=b\\', '张三']) {
    const { identity, certFile } = await succeed('client', name, '--out', out);
    assert.equal(identity, `User:CN=${name}`);
    assert.equal(join(certFile, '..'), out);
  }
});

test('during a rotation, the CA that owns the key signs, and a certificate never outlives it', async () => {
  const next = join(dir, 'next');
  const { expiresAt } = await succeed('ca', '--dir', next, '--name', 'next', '--valid-for', '30d');
  writeFileSync(join(next, 'ca.crt'), read('ca.crt') + read('next/ca.crt'));
  const issued = await succeed('node', 'gateway', '--host', 'a', '--dir', next);
  assert.deepEqual([issued.identity, issued.issuer, issued.expiresAt], ['any gateway', 'next', expiresAt]);
});

test('bad input is refused and replaces nothing, while --force renews', async () => {
  const before = [read('ca.key'), read('client-alice.key')];
  for (const [args, message] of [
    [['ca'], /ca\.crt already exists/],
    [['client', 'alice'], /already exists: add --force/],
    [['client', 'a\nb'], /invalid name/],
    [['client', 'bob', '--valid-for', '3650'], /needs a unit/],
    [['client', 'bob', '--dir', join(dir, 'none')], /does not exist; create a CA/],
    [['node', 'broker', '2'], /--host/],
    [['node', 'broker', '2', '--host', 'a:7610'], /invalid host "a:7610"/],
    [['node', 'broker', '2', '--host', '10.1'], /invalid host "10.1"/],
    [['show', join(dir, 'ca.key')], /ca\.key: no PEM certificate/],
  ]) {
    const { code, err } = await certs(...args);
    assert.notEqual(code, 0, args.join(' '));
    assert.match(err, message);
  }
  assert.deepEqual([read('ca.key'), read('client-alice.key')], before);
  await succeed('client', 'alice', '--force');
  assert.notEqual(read('client-alice.key'), before[1]);
});
