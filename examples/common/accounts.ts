/**
 * Stands in for your own login. Tokens and keys have only a user's random ID, and never the name, so a user who takes the name
 * of a deleted account inherits nothing.
 */
import { hash, randomUUID, scrypt, timingSafeEqual } from 'node:crypto';
import { promisify } from 'node:util';
import { type Client, codec } from '@fleetmq/client';
import { Refusal } from './refusal.ts';

export interface User {
  /** It has no `/`, and is never given to anyone else. */
  readonly id: string;
  readonly name: string;
}

export interface Accounts {
  /** Returns a new session. The first login with a name creates its account. */
  logIn(name: string, password: string): Promise<string>;
  /** The user's other devices keep their sessions, so they get new tokens. */
  logOut(user: User, session: string): Promise<void>;
  userOf(session: string): Promise<User | undefined>;
  find(name: string): Promise<User | undefined>;
  /** Removes the account, and ends all its sessions and tokens. It is safe to repeat. */
  close(id: string): Promise<void>;
}

interface Account {
  readonly id: string;
  readonly salt: string;
  readonly digest: string;
}

const digestOf = promisify<string, string, number, Buffer>(scrypt);
/** A key can outlast its row, so it holds neither a name nor a cookie. */
const keyOf = (text: string): string => hash('sha256', text);

/** Uses the tables `APP.accounts` and `APP.sessions`. */
export async function openAccounts(client: Client, app: string): Promise<Accounts> {
  const accounts = await client.table(`${app}.accounts`, { value: codec.json<Account>() });
  const sessions = await client.table(`${app}.sessions`, { value: codec.json<User>() });
  // Another instance of the backend may just have changed a table.
  const sync = (): Promise<unknown> => Promise.all([accounts.sync(), sessions.sync()]);
  return {
    async logIn(name, password) {
      if (!/^[a-z0-9-]{1,32}$/.test(name))
        throw new Refusal(400, 'A name has 1 to 32 lowercase letters, digits or dashes.');
      if (password.length < 8) throw new Refusal(400, 'A password has at least 8 characters.');
      const key = keyOf(name);
      const salt = accounts.get(key)?.salt ?? randomUUID();
      const digest = await digestOf(password, salt, 32);
      await accounts.create(key, { id: randomUUID(), salt, digest: digest.toString('hex') });
      const account = accounts.get(key);
      if (account === undefined || !timingSafeEqual(digest, Buffer.from(account.digest, 'hex')))
        throw new Refusal(403, 'Wrong password.');
      const session = randomUUID();
      await sessions.set(keyOf(session), { id: account.id, name });
      return session;
    },
    async logOut(user, session) {
      await sessions.delete(keyOf(session));
      await client.revokeTokens({ subject: user.id });
    },
    async userOf(session) {
      await sync();
      const user = sessions.get(keyOf(session));
      // A session ends with its account, even if the name has a new owner.
      return user && accounts.get(keyOf(user.name))?.id === user.id ? user : undefined;
    },
    async find(name) {
      await accounts.sync();
      const account = accounts.get(keyOf(name));
      return account && { id: account.id, name };
    },
    async close(id) {
      await sync();
      for (const [key, account] of accounts) {
        // The row may meanwhile belong to the name's next owner.
        if (account.id === id) await accounts.update(key, (current) => (current?.id === id ? null : undefined));
      }
      await client.revokeTokens({ subject: id });
      for (const [key, user] of sessions) {
        if (user.id === id) await sessions.delete(key);
      }
    },
  };
}
