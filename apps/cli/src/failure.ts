/** Decides how an error ends the program: its exit code, and its text with the error code, the leader hint and what to try. */
import {
  type ConnectionFault,
  connectionFaultOf,
  type DomainError,
  errorCatalogue,
  isDomainError,
} from '@fleetmq/shared';
import { InputError } from './input/input-error.ts';
import { pageUrl } from './manual.ts';
import { escapeJson, escapeText, shellWord } from './output/escape.ts';

export const exitCode = { ok: 0, failed: 1, usage: 2, unavailable: 3, denied: 4 } as const;

export interface Failure {
  readonly exitCode: number;
  readonly code: string;
  readonly message: string;
  /** Further lines, such as a stack trace. A line break inside `message` is escaped instead. */
  readonly details?: readonly string[];
  readonly leaderHint?: string | undefined;
  readonly advice?: string | undefined;
}

/** A failure that a command describes itself. */
export class CommandError extends Error {
  readonly failure: Failure;

  constructor(failure: Failure) {
    super(failure.message);
    this.failure = failure;
  }
}

/** The command line is invalid. */
export class UsageError extends CommandError {
  constructor(message: string, advice = 'add --help to see the options and examples') {
    super({ exitCode: exitCode.usage, code: 'USAGE', message, advice });
  }
}

/** The calls succeeded, but the cluster is not in the state that the user asked for. */
export class Unhealthy extends CommandError {
  constructor(message: string, advice = 'fleetmq cluster describe') {
    super({ exitCode: exitCode.failed, code: 'UNHEALTHY', message, advice });
  }
}

/** The user stopped a command before its work was done. It must not exit with 0, or a script would continue. */
export class Cancelled extends CommandError {
  constructor(message: string, advice?: string) {
    super({ exitCode: exitCode.failed, code: 'CANCELLED', message, advice });
  }
}

export function describeFailure(error: unknown): Failure {
  if (error instanceof CommandError) return error.failure;
  if (error instanceof InputError) {
    return { exitCode: exitCode.usage, code: 'USAGE', message: error.message, advice: error.advice };
  }
  if (isDomainError(error)) {
    const { code, message, leaderHint } = error;
    return { exitCode: exitCodeOf(code), code, message, leaderHint, advice: adviceOf(error) };
  }
  const { code, syscall, stack = '', message = String(error) } = (error ?? {}) as Partial<NodeJS.ErrnoException>;
  const reason = message.replace(`${code}: `, '');
  if (code !== undefined && syscall === 'write') {
    const advice = 'free some disk space or write somewhere else; the output so far may end with a partial line';
    return { exitCode: exitCode.failed, code, message: `cannot write the output: ${reason}`, advice };
  }
  if (code !== undefined && syscall !== undefined) {
    return { exitCode: exitCode.failed, code, message: reason, advice: 'check the path and its permissions' };
  }
  const details = stack.split('\n').filter((line) => /^\s+at /.test(line));
  return { exitCode: exitCode.failed, code: 'UNKNOWN_ERROR', message: String(error), details };
}

function exitCodeOf(code: keyof typeof errorCatalogue): number {
  const { status } = errorCatalogue[code];
  if (status === 'permission_denied' || status === 'unauthenticated') return exitCode.denied;
  if (status === 'unavailable' || status === 'deadline_exceeded' || status === 'aborted') return exitCode.unavailable;
  return code === 'INVALID_CONFIG' ? exitCode.usage : exitCode.failed;
}

/** The client explains a failed connection in its message. These are the remedies at the command line. */
const connectionAdvice: Readonly<Record<ConnectionFault, string>> = {
  unreachable: 'fleetmq server to start a local cluster, or --url to use another gateway (a proxy must support HTTP/2)',
  'server-certificate-untrusted': "give the cluster's CA certificate with --tls-ca or FLEETMQ_TLS_CA",
  'server-certificate-dates': "check this machine's clock, and the server's certificate with fleetmq certs show",
  'server-certificate-host': 'use one of those names in --url, or issue the certificate again with this --host',
  'client-certificate-required': "use a gateway's address; internal listeners accept only nodes",
  'client-certificate-refused': 'check the issuer and expiry of --tls-cert with fleetmq certs show',
  'tls-required': 'use an https:// address, with --tls-ca if the cluster has its own CA',
  'tls-not-offered': 'use an http:// address, without --tls-ca',
  'tls-options-unused': 'use an https:// address, or drop --tls-ca and --tls-cert and their variables',
};

/** The catalogue's advice is written for programs. Some errors need different advice at the command line. */
function adviceOf(error: DomainError): string | undefined {
  const { code, message, retriable } = error;
  const fault = connectionFaultOf(error);
  if (fault === 'unreachable' && code === 'TIMEOUT')
    return `a longer --timeout if the server is slow, ${connectionAdvice.unreachable}`;
  if (fault !== undefined) return connectionAdvice[fault];
  if (code === 'UNAUTHORIZED') return denialAdvice(message);
  if (code === 'LAST_ADMINISTRATOR') return 'fleetmq acl grant for another administrator, or --confirm-lockout';
  if (code === 'USER_NOT_FOUND') return 'fleetmq user list';
  if (code === 'TIMEOUT') return 'check whether the request took effect, then retry with a longer --timeout';
  if (code === 'NOT_AVAILABLE')
    return 'retry shortly; if it keeps failing, correct the cause that the message or fleetmq cluster health names';
  if (code === 'CANCELLED') return undefined;
  // Waiting would not help, and the message says what does.
  if (code === 'LIMIT_EXCEEDED' && !retriable) return undefined;
  if (code === 'TOPIC_NOT_FOUND') return 'fleetmq topic list, or fleetmq topic create';
  if (code === 'SCHEMA_NOT_FOUND') return 'fleetmq schema list, or fleetmq schema set';
  if (code === 'SCHEMA_INCOMPATIBLE') return 'undo the changes, which fleetmq schema check lists, or add --force';
  if (code === 'SCHEMA_VIOLATION') return 'correct the record to match fleetmq schema get';
  if (code === 'GROUP_NOT_FOUND') return 'fleetmq group list';
  if (code === 'UNKNOWN_PRODUCER') return 'fleetmq txn list';
  if (code === 'UNIMPLEMENTED')
    return `see ${pageUrl('docs/reference/rpcs.md')} for the calls that each listener serves`;
  return errorCatalogue[code].advice;
}

/** Spells out the missing grant. It is read from the message, because a partition's result carries only a code and a text. */
function denialAdvice(message: string): string {
  if (message.includes("outside the token's scope"))
    return 'create a token that includes it, with fleetmq token create';
  if (message.includes(': a deny rule applies')) {
    return message.includes('(overage)')
      ? 'have the OIDC provider put your groups or roles into the token; no grant overrides a deny rule'
      : 'ask an administrator to find the rule with fleetmq acl check; no grant overrides a deny rule';
  }
  const [, principal, operation = '', type, name, partition] =
    /(User:.+?) may not ([A-Z]+) (?:the cluster|(\w+) "([^"\\*]+)"(?: partition (\d+))?)/.exec(message) ?? [];
  if (principal === undefined) return 'fleetmq whoami, then ask an administrator for the missing permission';
  let resource = '--cluster';
  if (name !== undefined) {
    const hasOption = (type === 'topic' || type === 'group') && !name.includes(',');
    resource = hasOption ? `--${type} ${shellWord(name)}` : `--resource ${shellWord(`${type}:${name}`)}`;
  }
  if (partition !== undefined) resource += ` --partition ${partition}`;
  const grant = `fleetmq acl grant ${shellWord(principal)} ${resource}`;
  // Producers and consumers look up a topic first, so DESCRIBE is only the first permission that they lack.
  const how =
    operation === 'DESCRIBE' && type === 'topic'
      ? 'with --producer, --consumer or --operation describe'
      : `--operation ${operation.toLowerCase()}`;
  return `ask an administrator to run ${grant} ${how}`;
}

/** Returns text for people, or one line of JSON. */
export function formatFailure({ code, message, details = [], leaderHint, advice }: Failure, asJson: boolean): string {
  if (asJson) {
    const error = { code, message: [message, ...details].join('\n'), leaderHint, advice };
    return `${escapeJson(JSON.stringify({ error }))}\n`;
  }
  const lines = [`error ${code}: ${message}`, ...details];
  if (leaderHint !== undefined) lines.push(`  leader: ${leaderHint}`);
  if (advice !== undefined) lines.push(`  try: ${advice}`);
  return `${lines.map(escapeText).join('\n')}\n`;
}
