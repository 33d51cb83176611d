/** The options that every cluster command has, the connection that they describe, and the steps that many commands share. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '@fleetmq/client';
import { type DomainError, isDomainError } from '@fleetmq/shared';
import { listItems } from './arguments/parse.ts';
import { type Credentials, loadCredentials } from './connection/credentials.ts';
import { explainRefusal } from './connection/refusal.ts';
import { resolveTarget, type Target, type TargetOptions } from './connection/target.ts';
import { type QuietOption, say, sayWhenIdle } from './output/notices.ts';
import { type OutputFormat, printOne } from './output/print.ts';
import type { Terminal } from './terminal.ts';

export interface ConnectionOptions extends QuietOption, TargetOptions {
  readonly timeout: number;
  /** Waits the whole timeout for a gateway that is still starting, instead of failing after 5 s. */
  readonly waitsForGateway?: boolean;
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
  use: (client: Client, target: Target) => Promise<Result>,
): Promise<Result> {
  const target = await resolveTarget(terminal.env, options);
  const credentials = await loadCredentials(terminal, target);
  return await withConnection(terminal, options, { target, credentials }, (client) => use(client, target));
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
  { target, credentials, logsInLater = false }: Connection,
  use: (client: Client) => Promise<Result>,
): Promise<Result> {
  const { connect } = await import('@fleetmq/client/node');
  const { url, brokers } = target.settings;
  const { timeout } = options;
  const signal = terminal.interrupted;
  try {
    await using client = await connect({
      ...(url === undefined ? { brokers } : { url: listItems(url) }),
      tls: credentials.tls,
      auth: credentials.auth,
      clientId: 'fleetmq-cli',
      timeoutMs: timeout,
      signal,
      ping: false,
    });
    {
      using _ = sayWhenIdle(terminal, options, () => `waiting for a response from ${brokers ?? url}`);
      // Deriving a key from a password can take seconds, so a login must not count towards this short timeout.
      const probe = credentials.auth === undefined && !logsInLater ? 'ping' : 'loginMethods';
      await client[probe]({ timeoutMs: options.waitsForGateway ? timeout : Math.min(timeout, pingTimeoutMs), signal });
    }
    // Refused credentials should fail a command before it waits for input.
    if (credentials.auth !== undefined) await client.ping({ signal });
    return await use(client);
  } catch (error) {
    throw explainRefusal(error, target, credentials);
  }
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
  if ((await admin.listTopics({ prefix: topic })).some(({ name }) => name === topic)) return;
  try {
    await admin.createTopic(topic);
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
