/** A deployment tool removes the directory in which a server was started, with its links to everything that is shared. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { prepareLocalCertificates } from '@fleetmq/certificates';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { fleetmq } from './testing/command.ts';

const skip = process.platform === 'win32' && 'Windows does not remove a working directory';

test('a server outlasts its release directory, and still notices the loss of its data', { skip }, async () => {
  using home = fs.mkdtempDisposableSync(join(tmpdir(), 'fleetmq-pruned-'));
  const release = join(home.path, 'release');
  const data = join(home.path, 'data');
  fs.mkdirSync(release);
  for (const name of ['data', 'backup']) {
    fs.mkdirSync(join(home.path, name));
    fs.symlinkSync(join(home.path, name), join(release, name));
  }
  const flags = ['--listen.client.port=0', '--security.mode=secured', `--backup.url=${pathToFileURL(release)}/backup`];
  await using server = fleetmq(['server', ...flags], {}, release);
  const { url, security, broker } = await server.ready();
  const auth = { username: security.user, password: fs.readFileSync(security.passwordFile, 'utf8').trim() };
  await using client = await connect({ url, auth, tls: { ca: fs.readFileSync(security.caFile) }, timeoutMs: 120_000 });
  const codes = async () => (await client.admin.conditions()).map(({ code }) => code);
  await client.admin.topics.create('orders', { partitions: 1 });
  await client.admin.backup.sync();

  fs.rmSync(release, { recursive: true });
  await prepareLocalCertificates(join(data, 'server'), { controllers: 1, brokers: 1 });
  await waitFor(
    () => `the new certificates: ${server.stderr()}`,
    () => server.stderr().includes('certificate reloaded'),
  );
  await client.producer().send('orders', 'coffee');
  // A query starts a child process.
  assert.equal((await client.query({ topic: 'orders', where: 'offset >= 0' }).toArray()).length, 1);
  await client.admin.backup.sync();
  const metrics = await fetch(`http://127.0.0.1:${broker.listeners.ops.port}/metrics`);
  assert.match(await metrics.text(), /^fleetmq_disk_free_bytes [1-9]/m);
  assert.doesNotMatch(String(await codes()), /LOST|FAILING|CERTIFICATE/);
  assert.equal(fs.existsSync(release), false);

  fs.renameSync(data, `${data}.moved`);
  await waitFor('the loss', async () => (await codes()).includes('DATA_DIRECTORY_LOST'));
});
