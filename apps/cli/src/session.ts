/** The options that every cluster command has, the connection that they describe, and the steps that many commands share. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '@fleetmq/client';
import { type DomainError, isDomainError } from '@fleetmq/shared';
import { listItems } from './arguments/parse.ts';
import { type Credentials, loadCredentials } from './connection/credentials.ts';
import { explainLostQuorum } from './connection/lost-quorum.ts';
import { explainRefusal } from './connection/refusal.ts';
import { resolveTarget, type Target, type TargetOptions } from './connection/target.ts';
import { type QuietOption, say, sayWhenIdle } from './output/notices.ts';
import { type OutputFormat, printOne } from './output/print.ts';
import type { Terminal } from './terminal.ts';

export interface ConnectionOptions extends QuietOption, TargetOptions {
  readonly timeout: number;
  /** Whether the user gave `--timeout`. Otherwise, a command fails after 5 s if no server responds. */
  readonly isTimeoutExplicit?: boolean;
  /** Limits the time to connect, if it is shorter than `timeout`. */
  readonly connectLimitMs?: number | undefined;
  /** Waits even the default timeout for a gateway that is still starting. */
  readonly waitsForGateway?: boolean;
  /** Fails over to the cluster's other servers. */
  readonly discoversGateways?: boolean;
}

export interface OutputOptions extends QuietOption {
  readonly output: OutputFormat;
}

export interface CommonOptions extends ConnectionOptions, OutputOptions {}

const pingTimeoutMs = 5000;

/** Runs `use` with a client that is closed afterwards. */
export async function withClient<Result>(
  terminal: Terminal,
  options: ConnectionOptions,
  use: (client: Client, target: Target, credentials: Credentials) => Promise<Result>,
): Promise<Result> {
  const target = await resolveTarget(terminal.env, options);
  const credentials = await loadCredentials(terminal, target);
  return await withConnection(terminal, options, { target, credentials }, (client) => use(client, target, credentials));
}

export interface Connection {
  readonly target: Target;
  readonly credentials: Credentials;
  readonly logsInLater?: boolean;
}

/** Like `withClient`, for a command that chooses its credentials itself. */
export async function withConnection<Result>(
  terminal: Terminal,
  options: ConnectionOptions,
  connection: Connection,
  use: (client: Client) => Promise<Result>,
): Promise<Result> {
  const { target, credentials } = connection;
  try {
    await using client = await reach(terminal, options, connection);
    // Refused credentials should fail a command before it waits for input.
    if (credentials.auth !== undefined) {
      const limit = options.connectLimitMs === undefined ? {} : { timeoutMs: connectTimeoutOf(options) };
      await client.ping({ ...limit, signal: terminal.interrupted });
    }
    return await use(client).catch(async (error: unknown) => {
      const signal = terminal.interrupted;
      // A gateway waits for an election before it reports a missing leader, which can take longer than a short --timeout.
      const conditions = () =>
        ifAvailable({ timeout: pingTimeoutMs }, (bounds) => client.admin.conditions({ ...bounds, signal }));
      throw await explainLostQuorum(error, conditions);
    });
  } catch (error) {
    throw explainRefusal(error, target, credentials);
  }
}

function connectTimeoutOf({ timeout, connectLimitMs = timeout }: ConnectionOptions): number {
  return Math.min(timeout, connectLimitMs);
}

/** The first try has short limits even under a long timeout, so that the command soon leaves a dead server for the next one. */
async function reach(terminal: Terminal, options: ConnectionOptions, connection: Connection): Promise<Client> {
  const { url, brokers } = connection.target.settings;
  const { isTimeoutExplicit, waitsForGateway } = options;
  const timeout = connectTimeoutOf(options);
  using _ = sayWhenIdle(terminal, options, () => `waiting for a response from ${brokers ?? url}`);
  const deadlineMs = performance.now() + timeout;
  try {
    return await openClient(terminal, options, connection, Math.min(timeout, pingTimeoutMs));
  } catch (error) {
    const isTransient = isDomainError(error) && (error.retriable || error.code === 'TIMEOUT');
    const mayWait = (isTimeoutExplicit || waitsForGateway) && timeout > pingTimeoutMs;
    const leftMs = Math.floor(deadlineMs - performance.now());
    if (!isTransient || !mayWait || leftMs <= 0) throw error;
    return await openClient(terminal, options, connection, leftMs);
  }
}

/** Returns a client whose cluster has responded within `withinMs`. */
async function openClient(
  terminal: Terminal,
  { timeout, discoversGateways = false }: ConnectionOptions,
  { target, credentials, logsInLater = false }: Connection,
  withinMs: number,
): Promise<Client> {
  const { connect } = await import('@fleetmq/client/node');
  const { isInteractive } = await import('@fleetmq/client/formats');
  const { url, brokers } = target.settings;
  const signal = terminal.interrupted;
  await using opened = new AsyncDisposableStack();
  const client = await connect({
    ...(url === undefined ? { brokers } : { url: listItems(url) }),
    tls: credentials.tls,
    auth: credentials.auth,
    clientId: 'fleetmq-cli',
    timeoutMs: timeout,
    connectTimeoutMs: Math.max(withinMs, pingTimeoutMs),
    signal,
    discoverGateways: discoversGateways,
    [isInteractive]: true,
    ping: false,
  });
  opened.use(client);
  // Deriving a key from a password can take seconds, so a login must not count towards this timeout.
  const probe = credentials.auth === undefined && !logsInLater ? 'ping' : 'loginMethods';
  await client[probe]({ timeoutMs: withinMs, signal });
  opened.move();
  return client;
}

/** Looks up something that a command can do without. Returns undefined if the cluster does not provide it within 5 s. */
export async function ifAvailable<Result>(
  { timeout }: ConnectionOptions,
  lookUp: (bounds: { readonly timeoutMs: number }) => Promise<Result>,
  onFailure?: (error: DomainError) => void,
): Promise<Result | undefined> {
  try {
    return await lookUp({ timeoutMs: Math.min(timeout, pingTimeoutMs) });
  } catch (error) {
    if (!isDomainError(error)) throw error;
    onFailure?.(error);
    return undefined;
  }
}

/** For `--create`. It looks first, so that a caller without the CREATE permission can still write to a topic that exists. */
export async function createIfMissing(
  terminal: Terminal,
  options: QuietOption,
  { admin }: Client,
  topic: string,
): Promise<void> {
  if ((await admin.topics.list({ prefix: topic })).some(({ name }) => name === topic)) return;
  try {
    await admin.topics.create(topic);
    await say(terminal, options, `created topic ${topic}`);
  } catch (error) {
    if (!isDomainError(error) || error.code !== 'TOPIC_ALREADY_EXISTS') throw error;
  }
}

/** Reports a change that has no result to show: `text` on stderr for people, or `plain` on stdout for programs. */
export async function sayDone(terminal: Terminal, options: OutputOptions, text: string, plain: unknown): Promise<void> {
  if (options.output === 'table') await say(terminal, options, text);
  else await printOne(terminal, options.output, plain);
}

/** Marks the output of a command that the cluster only validated. */
export async function sayIfDryRun(
  terminal: Terminal,
  options: QuietOption & { readonly dryRun?: boolean },
): Promise<void> {
  if (options.dryRun === true) await say(terminal, options, 'dry run: nothing was changed');
}

/** Waits between two polls. Returns false as soon as the user interrupts. */
export function pause(terminal: Terminal, ms: number): Promise<boolean> {
  return sleep(ms, true, { signal: terminal.interrupted }).catch(() => false);
}
