/** Stands in for your own login. The chat needs only a user ID that has no `/` and is never given to anyone else. */
import { hash, randomUUID, scrypt, timingSafeEqual } from 'node:crypto';
import { promisify } from 'node:util';
import { codec } from '@fleetmq/client';
import { client, Refusal } from './service.ts';

const accounts = await client.table('chat.accounts', { value: codec.json<{ salt: string; digest: string }>() });
const sessions = await client.table('chat.sessions', { value: codec.string });
const digestOf = promisify<string, string, number, Buffer>(scrypt);

/** Returns a new session. The first login with a name creates its account. */
export async function logIn(user: string, password: string): Promise<string> {
  if (!/^[a-z0-9-]{1,32}$/.test(user))
    throw new Refusal(400, 'A name has 1 to 32 lowercase letters, digits or dashes.');
  if (password.length < 8) throw new Refusal(400, 'A password has at least 8 characters.');
  const salt = accounts.get(user)?.salt ?? randomUUID();
  const digest = await digestOf(password, salt, 32);
  await accounts.create(user, { salt, digest: digest.toString('hex') });
  if (!timingSafeEqual(digest, Buffer.from(accounts.get(user)!.digest, 'hex')))
    throw new Refusal(403, 'Wrong password.');
  const session = randomUUID();
  await sessions.set(hash('sha256', session), user);
  return session;
}

/** The user's other devices keep their sessions, so they get new tokens. */
export async function logOut(user: string, session: string): Promise<void> {
  await sessions.delete(hash('sha256', session));
  await client.revokeTokens({ subject: user });
}

export async function userOf(session: string): Promise<string | undefined> {
  // Another instance of the backend may just have changed the table.
  await sessions.sync();
  return sessions.get(hash('sha256', session));
}

export async function hasAccount(user: string): Promise<boolean> {
  await accounts.sync();
  return accounts.has(user);
}
