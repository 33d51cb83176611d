import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { run } from './program.ts';
import { testTerminal } from './testing/terminal.ts';

async function startDev(folder, flag = '--secure') {
  const terminal = testTerminal();
  const args = ['dev', flag, '--controllers', '1', '--brokers', '1', '--data', folder, '--free-ports'];
  const ended = run(terminal, args);
  const printed = waitFor('the ready line', () => terminal.out() || terminal.err().includes('error'));
  assert.match(String(await printed), /^\{/, terminal.err());
  return {
    ...JSON.parse(terminal.out()),
    err: terminal.err,
    async [Symbol.asyncDispose]() {
      terminal.interrupt();
      assert.equal(await ended, 0);
    },
  };
}

test('dev --secure restarts with its CA and data, even after the password has changed', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'fleetmq-dev-'));
  t.after(() => rmSync(folder, { recursive: true }));
  let tls: object;
  {
    await using dev = await startDev(folder);
    const { caFile, user: username, passwordFile } = dev.security;
    const { url } = dev.gateway;
    assert.match(url, /^https:/);
    tls = { ca: readFileSync(caFile, 'utf8') };
    await assert.rejects(connect({ url, tls }), { code: 'UNAUTHENTICATED' });
    const auth = { username, password: readFileSync(passwordFile, 'utf8').trim() };
    await using client = await connect({ url, tls, auth });
    await client.admin.topics.create('kept');
    await client.producer().send('kept', 'one');
    await client.admin.users.set(username, 'another password');
  }
  await using dev = await startDev(folder);
  assert.match(dev.err(), /cannot use the password in \S+admin\.password/);
  await using client = await connect({
    url: dev.gateway.url,
    tls,
    auth: { username: 'admin', password: 'another password' },
  });
  const records = client.consumer({ topic: 'kept', from: 'earliest', until: 'end', value: codec.string });
  assert.deepEqual(await Array.fromAsync(records, ({ value }) => value), ['one']);
});

test('a directory that has run with --secure starts without it only after a confirmation', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'fleetmq-dev-'));
  t.after(() => rmSync(folder, { recursive: true }));
  await (await startDev(folder))[Symbol.asyncDispose]();
  await assert.rejects(startDev(folder, '--quiet'), /has been secured/);
  await using dev = await startDev(folder, '--security.confirm-open');
  await using client = await connect({ url: dev.gateway.url });
  assert.equal((await client.admin.users.list()).length, 1);
});
