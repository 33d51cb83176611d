/** `fleetmq login`, `logout` and `whoami`. A login stores the session's token, and never the password or its file's path. */
import type { Identity } from '@fleetmq/client';
import { listItems } from '../arguments/parse.ts';
import { formatGrant } from '../arguments/permissions.ts';
import { type Context, ContextStore, type StoredSession } from '../connection/context-store.ts';
import {
  askForPassword,
  type Credentials,
  givenAuth,
  isIssuedBy,
  issuerOf,
  loadTls,
} from '../connection/credentials.ts';
import { explainRefusal } from '../connection/refusal.ts';
import { storable } from '../connection/settings.ts';
import { addressOf, namedContext, resolveTarget, type Target } from '../connection/target.ts';
import { CommandError, describeFailure, UsageError } from '../failure.ts';
import { say } from '../output/notices.ts';
import { printOne } from '../output/print.ts';
import { type CommonOptions, sayDone, withClient, withConnection } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { warnIfOverridden } from './context.ts';

interface Login {
  readonly identity: Identity;
  /** Undefined for a certificate, and for an open cluster. */
  readonly token?: string | undefined;
}

export async function login(terminal: Terminal, options: CommonOptions): Promise<void> {
  const target = await resolveTarget(terminal.env, options, { mayCreate: true });
  const store = new ContextStore(terminal.env);
  const name = namedContext(terminal.env, options) ?? target.context?.name ?? (await nameFor(store, target));
  const tls = await loadTls(target.settings);
  const { identity, token } = await authenticate(terminal, options, target, tls);

  const { principal, expiresAt } = identity;
  const { url, brokers, tlsCa, tlsCert, tlsKey, user } = target.settings;
  const kept = target.isContextIdentity ? target.context?.stored : undefined;
  const context: Context = {
    ...storable({ url, brokers, tlsCa, ...(identity.method !== 'none' && { tlsCert, tlsKey, user }) }),
    passwordFile: identity.method === 'none' ? undefined : kept?.passwordFile,
    tokenFile: kept?.tokenFile,
    session:
      token === undefined || expiresAt === undefined
        ? undefined
        : { token, principal, expiresAt: expiresAt.toISOString(), ...issuerOf(target, tls) },
  };
  await store.save(name, context);
  await store.use(name);

  const outcome =
    identity.method === 'none'
      ? `${addressOf(context)} is open and needs no login`
      : `logged in as ${principal} until ${expiresAt?.toISOString()}`;
  await sayDone(terminal, options, `${outcome}; using context ${name}`, { context: name, ...identity });
  await warnIfOverridden(terminal, options, name, context);
}

/** The password is asked for only once the cluster has responded, so that nobody types it for a wrong address or CA. */
async function authenticate(
  terminal: Terminal,
  options: CommonOptions,
  target: Target,
  tls: Credentials['tls'],
): Promise<Login> {
  const given = await givenAuth(terminal, target);
  const source = given !== undefined && 'token' in given ? given.token : undefined;
  const token = typeof source === 'function' ? await source({ signal: terminal.interrupted }) : source;
  const credentials = { tls, auth: token === undefined ? undefined : { token } };
  return await withConnection(terminal, options, { target, credentials, logsInLater: true }, async (client) => {
    const { user, tlsCert } = target.settings;
    if ((await client.loginMethods()).securityMode === 'open') return { identity: await client.whoAmI() };
    if (user === undefined) {
      if ((token ?? tlsCert) === undefined)
        throw new UsageError('give --user, --token-file or --tls-cert to log in with');
      return { identity: await client.whoAmI(), token };
    }
    const auth = given !== undefined && 'username' in given ? given : await askForPassword(terminal, user);
    const session = await client.login(auth, { signal: terminal.interrupted }).catch((error: unknown) => {
      throw explainRefusal(error, target, { auth });
    });
    // This expiry is by the local clock, which is the one that it is later compared with.
    return { identity: { ...(await client.whoAmI()), expiresAt: session.expiresAt }, token: session.token };
  });
}

/** Names a new context after its first address, without taking the name of a context for other addresses. */
async function nameFor(store: ContextStore, { settings }: Target): Promise<string> {
  const [address = ''] = listItems(addressOf(settings));
  const base = address
    .replace(/^\w+:\/\/\W*|\W+$/g, '')
    .replace(/[^\w.]+/g, '-')
    .slice(0, 90);
  for (let count = 1; ; count++) {
    const name = count === 1 ? base : `${base}-${count}`;
    if (addressOf((await store.find(name)) ?? settings) === addressOf(settings)) return name;
  }
}

export async function logout(terminal: Terminal, options: CommonOptions): Promise<void> {
  if ((options.user ?? options.passwordFile ?? options.tokenFile) !== undefined) {
    throw new UsageError("logout ends the context's session, and takes no credentials", 'fleetmq token revoke FILE');
  }
  const target = await resolveTarget(terminal.env, options);
  const { name, stored: { session, ...settings } = {} } = target.context ?? {};
  if (name === undefined || session === undefined) {
    await sayDone(terminal, options, `not logged in to ${addressOf(target.settings)}`, {
      context: name,
      revoked: false,
    });
    return;
  }
  // The token is deleted first, so that it leaves this machine even if the cluster is unreachable.
  await new ContextStore(terminal.env).save(name, settings);
  const isExpired = Date.parse(session.expiresAt) <= Date.now();
  try {
    if (!isExpired) await revoke(terminal, options, target, session);
  } catch (error) {
    const details = [`  the token was deleted from context ${name}, but stays valid until ${session.expiresAt}`];
    throw new CommandError({ ...describeFailure(error), details, advice: undefined });
  }
  await sayDone(terminal, options, `logged out of context ${name}`, { context: name, revoked: !isExpired });
  const file = settings.passwordFile ?? settings.tokenFile;
  if (file !== undefined)
    await say(terminal, options, `commands still log in with ${file}; see fleetmq context set --remove`);
}

async function revoke(
  terminal: Terminal,
  options: CommonOptions,
  target: Target,
  session: StoredSession,
): Promise<void> {
  const tls = await loadTls(target.settings);
  if (!isIssuedBy(session, target, tls)) throw new UsageError('the address or CA has changed since the login');
  const credentials = { tls, auth: { token: session.token } };
  await withConnection(terminal, options, { target, credentials }, (client) => client.logout()).catch(
    (error: unknown) => {
      // The session has already ended.
      if (describeFailure(error).code !== 'UNAUTHENTICATED') throw error;
    },
  );
}

export async function whoami(terminal: Terminal, options: CommonOptions): Promise<void> {
  await withClient(terminal, options, async (client, { settings, context }) => {
    const identity = await client.whoAmI();
    const fields = {
      principal: identity.principal,
      groups: identity.groups.join(', '),
      method: identity.method === 'none' ? 'none (the cluster is open)' : identity.method,
      expires: identity.expiresAt?.toISOString(),
      'limited to': identity.scope.map(formatGrant).join(', '),
      cluster: addressOf(settings),
      context: context?.name,
    };
    const plain = { ...identity, address: fields.cluster, context: fields.context };
    await printOne(terminal, options.output, plain, () =>
      Object.entries(fields).flatMap(([label, value]) => (value ? `${`${label}:`.padEnd(12)}${value}` : [])),
    );
  });
}
