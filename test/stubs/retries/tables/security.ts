/** Logins, tokens, users, ACLs and quotas. */
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import { Metadata } from '@grpc/grpc-js';
import { fixtures } from '../../../lifecycle/testing/probe.ts';
import { observe } from '../testing/outcomes.ts';
import type { Row } from '../testing/rows.ts';

const salt = Buffer.alloc(16, 's');
const iterations = 4_096;
const keepPrevious = { seconds: 600 };
const scope = [{ operation: 'READ', resourceType: 'topic', resourceName: fixtures.topic }];

function hmac(key: Buffer, text: string): Buffer {
  return createHmac('sha256', key).update(text).digest();
}

/** Derives a password's keys as in RFC 5802. */
function userOf(name: string, password: string) {
  const salted = pbkdf2Sync(password, salt, iterations, 32, 'sha256');
  const clientKey = hmac(salted, 'Client Key');
  const storedKey = createHash('sha256').update(clientKey).digest();
  return {
    name,
    mechanism: 'SCRAM-SHA-256',
    iterations,
    salt,
    clientKey,
    storedKey,
    serverKey: hmac(salted, 'Server Key'),
  };
}

function plainLogin(name: string, password: string): object {
  return { mechanism: 'PLAIN', authData: Buffer.from(`\0${name}\0${password}`) };
}

function bearer(token: string | Buffer): Metadata {
  const text = typeof token === 'string' ? token : token.toString('base64url');
  return Metadata.fromHttp2Headers({ authorization: `Bearer ${text}` });
}

async function principalOf(anonymous, token: string | Buffer): Promise<string> {
  return (await anonymous.WhoAmI({}, bearer(token))).principal;
}

/** The user has the password `old`. The state is which passwords work. */
function onUser(requestOf: (name: string, rpc) => object | Promise<object>): Row['prepare'] {
  return async ({ rpc, anonymous }, name) => {
    await rpc.UpsertScramUser(userOf(name, 'old'));
    const logIn = (password: string): Promise<unknown> =>
      observe(async () => (await anonymous.Authenticate(plainLogin(name, password))).authenticated);
    return { request: await requestOf(name, rpc), state: async () => [await logIn('old'), await logIn('new')] };
  };
}

function onLogin(requestOf: (name: string, anonymous) => object | Promise<object>): Row['prepare'] {
  return async ({ rpc, anonymous }, name) => {
    await rpc.UpsertScramUser(userOf(name, 'old'));
    return {
      request: await requestOf(name, anonymous),
      send: anonymous.Authenticate,
      resume: ({ sessionToken }) => principalOf(anonymous, sessionToken),
    };
  };
}

async function lastScramStep(name: string, anonymous): Promise<object> {
  const { mechanism, clientKey, storedKey } = userOf(name, 'old');
  const first = `n=${name},r=0123456789abcdefghij`;
  const { authData, conversationId } = await anonymous.Authenticate({
    mechanism,
    authData: Buffer.from(`n,,${first}`),
  });
  const last = `c=biws,${String(authData).split(',')[0]}`;
  const signature = hmac(storedKey, `${first},${authData},${last}`);
  const proof = clientKey.map((byte, index) => byte ^ signature[index]);
  return { mechanism, conversationId, authData: Buffer.from(`${last},p=${proof.toString('base64')}`) };
}

function onNewToken(request: object): Row['prepare'] {
  return ({ anonymous }) => ({ request, resume: ({ token }) => principalOf(anonymous, token) });
}

const onSubject: Row['prepare'] = async ({ rpc, anonymous }, subject) => {
  const { token } = await rpc.CreateToken({ scope, subject });
  return { request: { subject }, state: () => principalOf(anonymous, token) };
};

function onAcl(isCreated: boolean): Row['prepare'] {
  return async ({ rpc }, name) => {
    const principal = `User:${name}`;
    const request = { acls: [{ ...scope[0], principal, host: '*', allow: true }] };
    if (isCreated) await rpc.CreateAcls(request);
    return { request, state: () => rpc.ListAcls({ principal }) };
  };
}

export const rows: Row[] = [
  { method: 'AuthService.Authenticate', upstream: [], prepare: onLogin((name) => plainLogin(name, 'old')) },
  {
    method: 'AuthService.Authenticate',
    variant: 'that ends SCRAM, whose proof must not be replayed',
    isUnsafe: true,
    upstream: [],
    prepare: onLogin(lastScramStep),
  },
  {
    method: 'AuthService.Logout',
    doneCode: 'UNAUTHENTICATED',
    upstream: ['RevokeSession'],
    async prepare({ rpc, anonymous }, name) {
      await rpc.UpsertScramUser(userOf(name, 'old'));
      const { sessionToken } = await anonymous.Authenticate(plainLogin(name, 'old'));
      return {
        request: {},
        send: (request) => anonymous.Logout(request, bearer(sessionToken)),
        state: () => principalOf(anonymous, sessionToken),
      };
    },
  },
  { method: 'AuthService.CreateToken', upstream: [], prepare: onNewToken({ scope }) },
  {
    method: 'MessageService.CreateToken',
    upstream: [],
    prepare: onNewToken({ subject: 'ann', grants: [{ operation: 'READ', topic: fixtures.topic, key: 'ann' }] }),
  },
  { method: 'AuthService.RevokeTokens', upstream: ['RevokeSubject'], prepare: onSubject },
  { method: 'MessageService.RevokeTokens', upstream: ['RevokeSubject'], prepare: onSubject },
  { method: 'AdminService.UpsertScramUser', prepare: onUser((name) => userOf(name, 'new')) },
  { method: 'AdminService.RotatePassword', prepare: onUser((name) => ({ ...userOf(name, 'new'), keepPrevious })) },
  {
    method: 'AdminService.RevokePreviousPassword',
    prepare: onUser(async (name, rpc) => {
      await rpc.RotatePassword({ ...userOf(name, 'new'), keepPrevious });
      return { name };
    }),
  },
  { method: 'AdminService.DeleteScramUser', doneCode: 'USER_NOT_FOUND', prepare: onUser((name) => ({ name })) },
  { method: 'AdminService.CreateAcls', prepare: onAcl(false) },
  { method: 'AdminService.DeleteAcls', varying: ['deletedCount'], prepare: onAcl(true) },
  {
    method: 'AdminService.SetQuotas',
    prepare: ({ rpc }, name) => ({
      request: { quotas: [{ user: name, produceBytesPerSecond: 1e6 }] },
      state: async () => (await rpc.ListQuotas({})).quotas.filter(({ user }) => user === name),
    }),
  },
];
