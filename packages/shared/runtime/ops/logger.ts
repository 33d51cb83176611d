/**
 * Implements the Logger port on pino. It writes one JSON object per line to stderr, which leaves stdout for program output.
 * It never waits for the reader of stderr (standard-output.ts), and reports the lines that were dropped as a result.
 * Errors are printed with their code and chain of causes, and secrets are redacted by field name.
 */
import type { Logger } from '@fleetmq/shared';
import pino from 'pino';
import type { DroppedLines, LineKind } from './line-buffer.ts';
import { logContext } from './log-context.ts';
import { standardOutput } from './standard-output.ts';

export const logLevels = ['debug', 'info', 'warn', 'error', 'silent'] as const;
export type LogLevel = (typeof logLevels)[number];

export interface LoggerOptions {
  /** Default `info`. */
  readonly level?: LogLevel;
  /** On every line, such as `{ service: 'broker', node: 1 }`. */
  readonly fields?: Record<string, unknown>;
  /** Where lines go; default is stderr. */
  readonly destination?: { write(line: string): void };
  /** Replaces each line of JSON, after redaction, with the text to write. */
  readonly format?: ((line: string) => string) | undefined;
}

/** A logger whose level can change while it runs; its children follow. */
export interface LeveledLogger extends Logger {
  level: LogLevel;
  child(fields: Record<string, unknown>): LeveledLogger;
}

const CAUSES_MAX = 8;
const SECRETS = [
  'password',
  'secret',
  'token',
  'authorization',
  'authData',
  'saltedPassword',
  'storedKey',
  'serverKey',
];

export function createLogger(options: LoggerOptions = {}): LeveledLogger {
  const root = pino(
    {
      // The root lets everything through; `shared.level` decides, so that children follow a change at once.
      level: 'debug',
      base: options.fields ?? {},
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
      mixin: () => ({ ...logContext.getStore()?.logFields }),
      ...(options.format && { hooks: { streamWrite: options.format } }),
      messageKey: 'message',
      depthLimit: 2 * CAUSES_MAX,
      serializers: { error: describeError, reason: describeError },
      redact: { paths: SECRETS.flatMap((name) => [name, `*.${name}`, `*.*.${name}`]), censor: '[secret]' },
    },
    options.destination ?? standardError(),
  );
  if (options.destination === undefined) standardOutput(2).buffer.onDropped = (lines) => reportDropped(root, lines);
  return new PinoLogger(root, { level: options.level ?? 'info' });
}

/** Before each write, pino sets `lastLevel` and `lastObj` on a destination that has its metadata symbol. */
function standardError(): pino.DestinationStream {
  const output = standardOutput(2);
  const destination = {
    [pino.symbols.needsMetadataGsym]: true,
    lastLevel: 0,
    lastObj: {} as Record<string, unknown>,
    write(line: string): void {
      let kind: LineKind = 'ordinary';
      if (destination.lastObj['audit'] === true) kind = 'audit';
      else if (pino.levels.labels[destination.lastLevel] === 'error') kind = 'error';
      output.write(line, kind);
    },
  };
  return destination;
}

/** These lines appear at every log level. Lost audit lines have their own, which a filter for the audit log finds. */
function reportDropped(root: pino.Logger, { audit, other }: DroppedLines): void {
  // The line that prompts the report may belong to a request.
  logContext.exit(() => {
    if (other > 0) root.warn({ dropped: other }, 'log lines were dropped because stderr could not take them');
    if (audit > 0)
      root.warn({ audit: true, dropped: audit }, 'audit lines were dropped because stderr could not take them');
  });
}

class PinoLogger implements LeveledLogger {
  readonly #pino: pino.Logger;
  readonly #shared: { level: LogLevel };

  constructor(target: pino.Logger, shared: { level: LogLevel }) {
    this.#pino = target;
    this.#shared = shared;
  }

  get level(): LogLevel {
    return this.#shared.level;
  }

  set level(level: LogLevel) {
    this.#shared.level = level;
  }

  debug(fields: Record<string, unknown>, message: string): void {
    if (this.#isOn('debug')) this.#pino.debug(fields, message);
  }

  info(fields: Record<string, unknown>, message: string): void {
    if (this.#isOn('info')) this.#pino.info(fields, message);
  }

  warn(fields: Record<string, unknown>, message: string): void {
    if (this.#isOn('warn')) this.#pino.warn(fields, message);
  }

  error(fields: Record<string, unknown>, message: string): void {
    if (this.#isOn('error')) this.#pino.error(fields, message);
  }

  child(fields: Record<string, unknown>): LeveledLogger {
    return new PinoLogger(this.#pino.child(fields), this.#shared);
  }

  #isOn(level: LogLevel): boolean {
    return logLevels.indexOf(level) >= logLevels.indexOf(this.#shared.level);
  }
}

interface DescribedError {
  readonly name: string;
  readonly message: string;
  readonly code?: unknown;
  readonly stack?: string | undefined;
  readonly cause?: unknown;
}

/** Converts an error to plain data, with at most 8 causes. Other values are returned unchanged. */
export function describeError(error: unknown, depth = 0): unknown {
  if (!(error instanceof Error)) return error;
  const described: DescribedError = {
    name: error.name,
    message: error.message,
    ...('code' in error && { code: error.code }),
    stack: error.stack,
    ...(error.cause !== undefined && depth < CAUSES_MAX && { cause: describeError(error.cause, depth + 1) }),
  };
  return described;
}
