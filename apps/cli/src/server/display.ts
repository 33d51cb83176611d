/**
 * What a person sees when the single-node server runs on a terminal: a summary when it is ready, and log lines as text. Log
 * fields can contain text from clients, so every line is escaped.
 */
import { releaseVersion } from '@fleetmq/shared';
import { escapeText } from '../output/escape.ts';

export interface Summary {
  readonly url: string;
  /** The `host:port` for Kafka clients, unless their protocol is turned off. */
  readonly kafka: string | undefined;
  readonly data: string;
  /** The `backup.url`, unless backup is off. */
  readonly backup: string | undefined;
  /** Its place in a cluster. */
  readonly server?: { readonly id: number; readonly address: string } | undefined;
  readonly hasConsole: boolean;
  readonly security: { readonly caFile: string; readonly user: string; readonly passwordFile: string } | undefined;
}

interface LogLine {
  readonly level: string;
  readonly time: string;
  readonly message: string;
  readonly role?: string;
  readonly audit?: boolean;
  readonly [field: string]: unknown;
}

interface LoggedError {
  readonly name: string;
  readonly message: string;
  readonly code?: string;
  readonly stack?: string;
  readonly cause?: unknown;
}

export function formatSummary({ url, kafka, data, backup, hasConsole, security, server }: Summary): string {
  const rows = [
    ['Console', hasConsole && `${url}/`],
    ['Manual', hasConsole && `${url}/docs/`],
    ['Kafka', kafka],
    ['Data', data],
    ['Backup', backup],
    ['Server', server && `${server.id}, at ${server.address}`],
    ['Login', security?.passwordFile && `${security.user}, with the password in ${security.passwordFile}`],
    ['CA', security?.caFile],
    ['PID', String(process.pid)],
  ] as const;
  const lines = rows.flatMap(([name, value]) => (value ? `  ${name.padEnd(8)} ${escapeText(value)}\n` : []));
  return `\nFleetMQ ${releaseVersion} is ready at ${url}. Ctrl-C stops it.\n${lines.join('')}\n`;
}

/**
 * Turns a line of the JSON log into text, or into nothing. Unless `isVerbose`, the only lines below `warn` that remain are
 * those of a running server's audit log and shutdown.
 */
export function formatLogLine(json: string, state: { readonly isVerbose: boolean; readonly isReady: boolean }): string {
  const { level, time, message, role, service: _service, pid: _pid, ...fields } = JSON.parse(json) as LogLine;
  const isNotable = level !== 'info' || (state.isReady && (fields.audit === true || role === undefined));
  if (!isNotable && !state.isVerbose) return '';
  const details: string[] = [];
  const pairs: string[] = [];
  for (const [name, value] of Object.entries(fields)) {
    if (isError(value)) details.push(...linesOf(value, name));
    else pairs.push(`${name}=${typeof value === 'string' && /^[^\s"=]+$/.test(value) ? value : JSON.stringify(value)}`);
  }
  const clock = new Date(time).toTimeString().slice(0, 'hh:mm:ss'.length);
  const head = `${clock} ${level.toUpperCase().padEnd(5)} ${role ? `${role}: ` : ''}${message}`;
  const lines = [pairs.length > 0 ? `${head} (${pairs.join(' ')})` : head, ...details.map((line) => `  ${line}`)];
  return `${lines.map(escapeText).join('\n')}\n`;
}

function isError(value: unknown): value is LoggedError {
  return typeof value === 'object' && value !== null && 'name' in value && 'message' in value && 'stack' in value;
}

/** An error with a code is an expected failure. Any other is probably a bug, so its stack is shown. */
function linesOf({ name, message, code, stack = '', cause }: LoggedError, label: string): string[] {
  const frames = code === undefined ? stack.split('\n').filter((line) => /^\s+at /.test(line)) : [];
  const causes = cause === undefined || isError(cause) ? [] : [`cause: ${JSON.stringify(cause)}`];
  return [`${label}: ${code ?? name}: ${message}`, ...frames, ...(isError(cause) ? linesOf(cause, 'cause') : causes)];
}
