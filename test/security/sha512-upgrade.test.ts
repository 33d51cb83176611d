/** The keys for SCRAM-SHA-512 can be added to an old password, and survive a backup. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { restore, startBackedUp, storeDirectory } from '../backup/cluster.ts';
import { passwords, user } from '../releases/testing/contents.ts';
import { releases } from '../releases/testing/release.ts';
import { startFrozen } from '../releases/testing/start-frozen.ts';
import { logInWithSha512 } from './testing/kafka-login.ts';

const sasl = { username: 'mover', password: 'a long enough password' };
const logIn = (fleet) => logInWithSha512(fleet, sasl);
const setPassword = ({ client }) => client.admin.users.set(sasl.username, sasl.password, { iterations: 4_096 });

test('a password of 0.6.0 works with SCRAM-SHA-512 once it is set again', async (t) => {
  using directory = storeDirectory();
  const { secured } = releases().find(({ version }) => version === '0.6.0');
  await using fleet = await startFrozen(t, secured, directory.path, { secure: true });
  const old = { username: user.name, password: passwords.current };
  await assert.rejects(logInWithSha512(fleet, old), /release 0\.7\.0 or later/);
  await fleet.client.admin.users.set(old.username, old.password);
  await logInWithSha512(fleet, old);
});

test('a restored user logs in with SCRAM-SHA-512', async () => {
  using store = storeDirectory();
  {
    await using original = await startBackedUp(store.path);
    await original.client.admin.topics.create('orders');
    await setPassword(original);
    await original.client.admin.backup.sync();
  }
  await using restored = await startBackedUp(store.path, { secure: true });
  await restore(restored.client, {});
  await waitFor('the login', () => logIn(restored), { retryErrors: true });
});
