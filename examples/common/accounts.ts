/** Stands in for your own login. An app needs only a user ID that has no `/` and is never given to anyone else. */
import { hash, randomUUID, scrypt, timingSafeEqual } from 'node:crypto';
import { promisify } from 'node:util';
import { type Client, codec } from '@fleetmq/client';
import { Refusal } from './refusal.ts';

export interface Accounts {
  /** Returns a new session. The first login with a name creates its account. */
  logIn(user: string, password: string): Promise<string>;
  /** The user's other devices keep their sessions, so they get new tokens. */
  logOut(user: string, session: string): Promise<void>;
  userOf(session: string): Promise<string | undefined>;
  has(user: string): Promise<boolean>;
}

const digestOf = promisify<string, string, number, Buffer>(scrypt);

/** Uses the tables `APP.accounts` and `APP.sessions`. */
export async function openAccounts(client: Client, app: string): Promise<Accounts> {
  const accounts = await client.table(`${app}.accounts`, { value: codec.json<{ salt: string; digest: string }>() });
  const sessions = await client.table(`${app}.sessions`, { value: codec.string });
  return {
    async logIn(user, password) {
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
    },
    async logOut(user, session) {
      await sessions.delete(hash('sha256', session));
      await client.revokeTokens({ subject: user });
    },
    async userOf(session) {
      // Another instance of the backend may just have changed the table.
      await sessions.sync();
      return sessions.get(hash('sha256', session));
    },
    async has(user) {
      await accounts.sync();
      return accounts.has(user);
    },
  };
}
