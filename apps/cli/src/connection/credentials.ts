/**
 * Turns a target into the client's `tls` and `auth` options, by reading the files that it names or by asking for a password.
 *
 * A stored token is used only with the addresses and the CA file that it was obtained with. An address alone does not identify a
 * cluster: every `fleetmq dev` has the same one.
 */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { Auth, PasswordAuth } from '@fleetmq/client';
import type { TlsOptions } from '@fleetmq/client/node';
import { CommandError, exitCode, UsageError } from '../failure.ts';
import { shellWord } from '../output/escape.ts';
import type { Terminal } from '../terminal.ts';
import type { StoredSession } from './context-store.ts';
import { followSecret, promptHidden, reasonOf } from './secrets.ts';
import { type Settings, spellingOf } from './settings.ts';
import { addressOf, isWithin, type Target } from './target.ts';

export interface Credentials {
  readonly tls?: TlsOptions | undefined;
  readonly auth?: Auth | undefined;
  /** Set if `auth` is the context's stored token. */
  readonly session?: StoredSession | undefined;
}

export async function loadCredentials(terminal: Terminal, target: Target): Promise<Credentials> {
  const tls = await loadTls(target.settings);
  const auth = await givenAuth(terminal, target);
  if (auth !== undefined) return { tls, auth };
  const session = target.isContextIdentity ? target.context?.stored.session : undefined;
  if (session !== undefined && isIssuedBy(session, target, tls))
    return { tls, auth: { token: session.token }, session };
  if (session !== undefined) {
    throw notLoggedIn(target, `the address or CA has changed since context ${target.context?.name} logged in`);
  }
  const { user } = target.settings;
  if (user === undefined) return { tls };
  if (target.isContextIdentity)
    throw notLoggedIn(target, `${user} is not logged in to context ${target.context?.name}`);
  return { tls, auth: await askForPassword(terminal, user) };
}

export async function loadTls(settings: Settings): Promise<TlsOptions | undefined> {
  const read = async (name: 'tlsCa' | 'tlsCert' | 'tlsKey'): Promise<string | undefined> => {
    const path = settings[name];
    if (path === undefined) return undefined;
    const invalid = (reason: string): UsageError =>
      new UsageError(`cannot read ${path}: ${reason}`, `give a PEM file as --${spellingOf(name)}`);
    const text = await readFile(path, 'utf8').catch((error: unknown) => Promise.reject(invalid(reasonOf(error))));
    const label = name === 'tlsKey' ? 'PRIVATE KEY' : 'CERTIFICATE';
    if (!text.includes(`${label}-----`)) throw invalid(`it contains no ${label.toLowerCase()}`);
    return text;
  };
  const tls = { ca: await read('tlsCa'), cert: await read('tlsCert'), key: await read('tlsKey') };
  return (tls.ca ?? tls.cert) === undefined ? undefined : tls;
}

/** The token or password that is available without a stored session or a prompt. */
export async function givenAuth(terminal: Terminal, { settings, password, token }: Target): Promise<Auth | undefined> {
  const { user: username, passwordFile, tokenFile } = settings;
  if (token !== undefined) return { token: token.trim() };
  if (tokenFile !== undefined) return { token: await followSecret(terminal, 'token', tokenFile) };
  if (username === undefined) return undefined;
  if (passwordFile !== undefined) return { username, password: await followSecret(terminal, 'password', passwordFile) };
  return password === undefined ? undefined : { username, password };
}

export async function askForPassword(terminal: Terminal, username: string): Promise<PasswordAuth> {
  if (!terminal.isInteractive) {
    throw new UsageError(
      `there is no terminal to ask for the password of ${username} on`,
      'give --password-file, set FLEETMQ_PASSWORD, or run fleetmq login first',
    );
  }
  const [password = ''] = await promptHidden(terminal, `Password for ${username}`);
  return { username, password };
}

/** The fields of a stored session that say where its token may be sent. */
export function issuerOf(
  { settings }: Target,
  tls: TlsOptions | undefined,
): Pick<StoredSession, 'addresses' | 'caDigest'> {
  const caDigest = tls?.ca === undefined ? '' : createHash('sha256').update(String(tls.ca)).digest('hex');
  return { addresses: addressOf(settings), caDigest };
}

export function isIssuedBy(session: StoredSession, target: Target, tls: TlsOptions | undefined): boolean {
  const { addresses, caDigest } = issuerOf(target, tls);
  return isWithin(addresses, session.addresses) && caDigest === session.caDigest;
}

/** The command that logs in to the target's context again. */
export function loginCommand({ context, settings }: Target): string {
  if (context === undefined) {
    const flags = (['url', 'brokers', 'tlsCa'] as const).flatMap((name) => {
      const value = settings[name];
      return value === undefined ? [] : `--${spellingOf(name)} ${shellWord(value)}`;
    });
    return `fleetmq login ${flags.join(' ')} --user NAME`;
  }
  const { user, session } = context.stored;
  const identity = user !== undefined ? '' : session === undefined ? ' --user NAME' : ' --token-file FILE';
  return `fleetmq login --context ${context.name}${identity}`;
}

function notLoggedIn(target: Target, message: string): CommandError {
  return new CommandError({
    exitCode: exitCode.denied,
    code: 'UNAUTHENTICATED',
    message,
    advice: loginCommand(target),
  });
}
