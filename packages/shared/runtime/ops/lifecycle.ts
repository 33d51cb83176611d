/**
 * The lifecycle of a service process: configure, start, wait for a signal, stop and set the exit code. Every `main.ts` is one
 * call to `runService`. States: starting -> running -> stopping -> ended; a signal during startup goes straight to stopping.
 * - After a failed start, the service's own AsyncDisposableStack closes whatever it had opened.
 * - SIGTERM or SIGINT starts a shutdown with a deadline, and a second signal exits immediately. With `--stop-with-stdin`, the
 *   end of stdin starts a shutdown too, so the service never outlives its parent, however the parent exits.
 * - SIGHUP stops a service that runs in a terminal. Any other service ignores it, because there it is a request to reload.
 * - An uncaught error is a bug: it is logged and the process exits with code 1. Crash recovery is a tested path.
 * Exit codes: 0 stopped, 1 failed, 2 invalid configuration, 3 port in use, 128 + n for a second signal n. Supervisors do not
 * retry code 2, so an INVALID_CONFIG that can pass without a change to the settings must be `retriable` (refusal-code.ts).
 */
import { flushCompileCache } from 'node:module';
import { constants } from 'node:os';
import * as querystring from 'node:querystring';
import { isatty } from 'node:tty';
import { setFlagsFromString } from 'node:v8';
import type { MemoryBudget } from '@fleetmq/shared';
import { errorCatalogue, isDomainError } from '@fleetmq/shared';
import type { z } from 'zod';
import { configJsonSchema, formatConfig, type LoadedConfig, loadConfig, valueAt } from '../config/config.ts';
import type { ConfigSchema } from '../config/config-schema.ts';
import { settingSources } from '../config/config-sources.ts';
import { statedLimitOf } from '../config/memory-settings.ts';
import { errnoOf } from '../disk/disk-errors.ts';
import { openFilesWatch } from '../disk/open-files.ts';
import { keepOwnership } from '../disk/ownership.ts';
import { detectedMemoryLimit, stateMemoryLimit } from '../host/host-memory.ts';
import { memoryLimitBytes } from '../host/memory-limit.ts';
import { heapGrowthFlag, startProcessBudget } from '../host/process-budget.ts';
import { createLogger, describeError, type LeveledLogger, type LogLevel } from './logger.ts';
import { refusalCode } from './refusal-code.ts';
import { neverBlockOn } from './standard-output.ts';
import { onStopSignals } from './stop-signals.ts';

/** Reports a fatal error, which shuts the service down with exit code 1, or with 2 if a restart cannot help. */
type Fail = (reason: string, error?: unknown, options?: { readonly needsOperator: boolean }) => void;

export interface ServiceContext {
  readonly logger: LeveledLogger;
  /** Aborts as soon as the process is asked to stop, even during startup. */
  readonly stopping: AbortSignal;
  readonly fail: Fail;
  /** Returns the ID of the controller in the same process while it has current metadata, and otherwise 0. */
  readonly localControllerId?: (() => number) | undefined;
  /** Whether the user has given this setting a value. */
  readonly isSet?: ((key: string) => boolean) | undefined;
  /** Throws while a single-node server must accept no changes, because another one may have taken over. */
  readonly assertWritable?: (() => void) | undefined;
  /** Shared by the services of one process, and aborted when one of them loses its data directory. */
  readonly dataLoss?: AbortController | undefined;
  /** Whether this broker runs in the same process. Its late heartbeats then only mean that the process is busy. */
  readonly isBrokerRunning?: ((brokerId: number) => boolean) | undefined;
  /** Shared by the services of one process. Without it, each use of memory has only its own limit. */
  readonly memoryBudget?: MemoryBudget | undefined;
  /** Set in a `fleetmq server`. Lists the directory that has the nodes' data directories, and the controller's. */
  readonly listServerDirectory?: (() => Promise<readonly string[]>) | undefined;
  /** Set in a `fleetmq server` with `cluster.address`. */
  readonly server?: ServerFacts | undefined;
}

interface ServerFacts {
  readonly host: string;
  /** The port of its client listener. */
  readonly port: number;
  /** Whether `host` is a loopback address on this machine. */
  readonly isLoopback?: boolean;
  /** Returns the trusted CAs as PEM, or '' in open mode. */
  ca(): string;
  /** Returns a hash of the public key of the CA whose private key it has, or '' in open mode. */
  authorityHash?(): string;
}

export interface ServiceDefinition<Schema extends ConfigSchema, Service extends AsyncDisposable = AsyncDisposable> {
  /** `broker`, `controller`, `gateway`. */
  readonly name: string;
  readonly schema: Schema;
  /** Resolves with the running service, which disposal stops gracefully, or with undefined if its work is done. */
  readonly start: (config: z.output<Schema>, context: ServiceContext) => Promise<Service | undefined>;
  /** For `--check-config`. Throws the INVALID_CONFIG that `start` would throw for settings alone, and needs no other file. */
  check?(config: z.output<Schema>): void | Promise<void>;
  /** The fields of the line of JSON that reports on stdout that the service has started. Default: no line is printed. */
  describe?(service: Service, config: z.output<Schema>): object;
  /** The text that a terminal gets instead of JSON. Default: JSON there too. */
  readonly display?: {
    summary(service: Service): string;
    /** `isVerbose` says that `log.level` was set. An empty result hides the line. */
    logLine(json: string, state: { readonly isVerbose: boolean; readonly isReady: boolean }): string;
  };
  /** Default `info`. */
  readonly logLevel?: (config: z.output<Schema>) => LogLevel;
  /** How long the stop may take. Default 30 s. */
  readonly stopDeadlineMs?: (config: z.output<Schema>) => number;
}

/**
 * After one burst in which a literal's objects survive a collection, V8 would allocate all later ones in the old generation.
 * Each would then keep its whole request alive until a full collection.
 */
const noPretenuringFlag = '--no-allocation-site-pretenuring';
const stopWithStdin = '--stop-with-stdin';
const checkConfig = '--check-config';
const LINGER_MS = 2_000;
const OPEN_FILES_CHECK_MS = 30_000;
const EXIT = { failed: 1, portInUse: 3 } as const;

/** Runs the service until it is asked to stop. Resolves once it has stopped and the exit code is set. */
export async function runService<Schema extends ConfigSchema, Service extends AsyncDisposable>(
  definition: ServiceDefinition<Schema, Service>,
): Promise<void> {
  neverBlockOn(process.stderr);
  const loaded = configure(definition);
  if (loaded === undefined) return;
  if (process.argv.includes(checkConfig)) return await check(definition, loaded.config);
  // What `configure` prints is a command's result, which must wait for its reader.
  neverBlockOn(process.stdout);
  const { config } = loaded;
  const { display } = definition;
  const state = { isVerbose: loaded.origins.get('log.level')?.kind !== 'default', isReady: false };
  const logger = createLogger({
    format: display && process.stderr.isTTY ? (line) => display.logLine(line, state) : undefined,
    level: definition.logLevel?.(config) ?? 'info',
    fields: { service: definition.name, pid: process.pid },
  });
  applyStatedLimit(statedLimitOf(config), logger);
  setFlagsFromString(heapGrowthFlag());
  setFlagsFromString(noPretenuringFlag);
  const ending = listenForEnding(logger, definition.stopDeadlineMs?.(config) ?? 30_000);
  if (process.argv.includes(stopWithStdin)) onStdinEnd(() => ending.stop('stdin closed'));
  logger.debug({ config: formatConfig(loaded) }, 'configuration');
  if (process.platform === 'win32') {
    logger.warn(
      {},
      'on Windows, FleetMQ cannot sync directories and is not safe against power loss: use it only for development',
    );
  }
  try {
    for (const directory of writtenDirectories(config)) keepOwnership(directory, logger);
    const isSet = (key: string): boolean => (loaded.origins.get(key)?.kind ?? 'default') !== 'default';
    const memoryBudget = startProcessBudget(isSet);
    const service = await definition.start(config, {
      logger,
      stopping: ending.stopping,
      fail: ending.fail,
      isSet,
      memoryBudget,
    });
    if (service !== undefined) {
      const fields = definition.describe?.(service, config);
      const line = { ready: true, role: definition.name, pid: process.pid, ...fields };
      const terminal = display && [process.stdout, process.stderr].find(({ isTTY }) => isTTY);
      if (fields !== undefined && terminal !== process.stdout) process.stdout.write(`${JSON.stringify(line)}\n`);
      if (display) terminal?.write(display.summary(service));
      state.isReady = true;
      // Node would write the cache only at a clean exit.
      flushCompileCache();
      const checkOpenFiles = openFilesWatch(logger);
      setInterval(checkOpenFiles, OPEN_FILES_CHECK_MS).unref();
      void checkOpenFiles();
      await ending.asked;
      await service[Symbol.asyncDispose]();
    }
    logger.info({}, 'stopped');
  } catch (error) {
    if (!ending.stopping.aborted) process.exitCode = reportFailedStart(definition.name, error, logger);
    else if (!isAbort(error, ending.stopping.reason)) {
      process.exitCode = EXIT.failed;
      logger.error({ error }, 'shutdown failed');
    }
  }
  ending.ended();
}

async function check<Schema extends ConfigSchema>(
  definition: ServiceDefinition<Schema>,
  config: z.output<Schema>,
): Promise<void> {
  try {
    await definition.check?.(config);
  } catch (error) {
    reportInvalidConfig(definition.name, error);
  }
}

function reportInvalidConfig(name: string, error: unknown): void {
  if (!isDomainError(error)) throw error;
  for (const line of error.message.split('\n')) say(name, `configuration: ${line}`);
  process.exitCode = refusalCode(error);
}

/** Returns the data directory and the backup's directory, if the service has them. The broker reports an invalid URL. */
function writtenDirectories(config: unknown): string[] {
  const folder = valueAt(config, ['data', 'folder']);
  const url = URL.parse(String(valueAt(config, ['backup', 'url'])));
  const directories = typeof folder === 'string' ? [folder] : [];
  if (url?.protocol === 'file:' && url.host === '') directories.push(querystring.unescape(url.pathname));
  return directories;
}

function applyStatedLimit(statedBytes: number | undefined, logger: LeveledLogger): void {
  if (statedBytes === undefined) return;
  stateMemoryLimit(statedBytes);
  const detectedBytes = detectedMemoryLimit()?.bytes ?? Number.POSITIVE_INFINITY;
  if (statedBytes <= detectedBytes) return;
  logger.warn(
    { statedBytes, detectedBytes },
    'memory.limit-bytes exceeds the memory of the machine or the limit of a cgroup, so the kernel may kill this process',
  );
}

/** Returns undefined if there is nothing to run, because the configuration is invalid or was only printed. */
function configure<Schema extends ConfigSchema>(
  definition: ServiceDefinition<Schema>,
): LoadedConfig<z.output<Schema>> | undefined {
  const argv = process.argv.slice(2);
  const print = printed.find(([flag]) => argv.includes(flag))?.[1];
  if (print === 'help') {
    process.stdout.write(`fleetmq ${definition.name} [flags]\n\n${help}`);
    return undefined;
  }
  if (print === 'schema') {
    process.stdout.write(`${JSON.stringify(configJsonSchema(definition.schema), undefined, 2)}\n`);
    return undefined;
  }
  const settings = argv.filter((argument) => !switches.includes(argument));
  try {
    const loaded = loadConfig({
      schema: definition.schema,
      ...settingSources(settings, process.env),
      environment: process.env,
      memoryLimitBytes: memoryLimitBytes(),
      ignoredVariables: ['FLEETMQ_CONFIG', ...cliVariables],
    });
    if (print === undefined) return loaded;
    process.stdout.write(`${formatConfig(loaded)}\n`);
  } catch (error) {
    reportInvalidConfig(definition.name, error);
  }
  return undefined;
}

/** The CLI's own variables, which an operator may have set in the shell that starts a service. */
const cliVariables = 'URL CONTEXT TLS_CA TLS_CERT TLS_KEY USER PASSWORD PASSWORD_FILE NEW_PASSWORD TOKEN TOKEN_FILE'
  .split(' ')
  .map((name) => `FLEETMQ_${name}`);

const help = `  --section.key VALUE    set one setting, such as --log.level debug (or FLEETMQ_LOG_LEVEL=debug)
  --config FILE          read settings from a YAML file (or FLEETMQ_CONFIG=FILE)
  --stop-with-stdin      shut down when stdin closes, as it does when the parent process exits
  --check-config         check the settings without starting, then exit
  --print-config         print every setting with its value and source, then exit
  --print-config-schema  print a JSON Schema of the settings, then exit

Flags override the environment, which overrides the file. Durations and sizes take units: 10s, 1h30m, 64MiB.
`;

/** Flags that print something instead of starting the service. The first match wins. */
const printed = [
  ['--help', 'help'],
  ['-h', 'help'],
  ['--print-config-schema', 'schema'],
  ['--print-config', 'values'],
] as const;

const switches: readonly string[] = [stopWithStdin, checkConfig, ...printed.map(([flag]) => flag)];

interface Ending {
  readonly stopping: AbortSignal;
  /** Resolves when the service is asked to stop. */
  readonly asked: Promise<void>;
  readonly fail: Fail;
  /** Asks the service to stop, as a signal does. */
  readonly stop: (reason: string) => void;
  /** To be called when everything has been closed. */
  readonly ended: () => void;
}

/** Installs the handlers of signals and of uncaught errors. */
function listenForEnding(logger: LeveledLogger, deadlineMs: number): Ending {
  const controller = new AbortController();
  const asked = Promise.withResolvers<void>();
  let deadline: NodeJS.Timeout | undefined;

  const stop = (): void => {
    if (controller.signal.aborted) return;
    deadline = setTimeout(() => {
      logger.error({ deadlineMs, open: process.getActiveResourcesInfo() }, 'shutdown timed out; exiting');
      process.exit(EXIT.failed);
    }, deadlineMs);
    controller.abort(new Error('the service is shutting down'));
    asked.resolve();
  };
  const stopFor = (why: { readonly signal: string } | { readonly reason: string }): void => {
    logger.info({ ...why, deadlineMs }, 'stopping');
    stop();
  };
  onStopSignals(
    ['SIGTERM', 'SIGINT'],
    (signal) => stopFor({ signal }),
    (signal) => {
      logger.warn({ signal }, 'second signal; exiting immediately');
      process.exit(128 + constants.signals[signal]);
    },
  );
  // This is decided now, because a terminal that has closed is no longer a TTY. Windows sends SIGHUP only for a closed console.
  const hasTerminal = process.platform === 'win32' || [0, 1, 2].some(isatty);
  process.on('SIGHUP', (signal) => {
    if (hasTerminal) stopFor({ signal });
    else logger.warn({ signal }, 'signal ignored: settings need a restart, and certificates reload automatically');
  });
  // Unhandled rejections also arrive here.
  process.on('uncaughtException', (error) => {
    logger.error({ error }, 'uncaught error; exiting');
    process.exit(EXIT.failed);
  });
  return {
    stopping: controller.signal,
    asked: asked.promise,
    fail: (reason, error, options) => {
      process.exitCode = options?.needsOperator ? refusalCode(error) : EXIT.failed;
      logger.error({ error, reason }, 'fatal error; shutting down');
      stop();
    },
    stop: (reason) => stopFor({ reason }),
    ended: () => {
      clearTimeout(deadline);
      endSoon(logger);
    },
  };
}

function onStdinEnd(callback: () => void): void {
  const { stdin } = process;
  stdin.on('end', callback).on('error', callback).resume();
  // Only a file lacks `unref`, and a file reaches its end anyway.
  if ('unref' in stdin) stdin.unref();
}

/** The process normally exits once nothing is open. If leaked resources keep it alive, this logs them and exits. */
function endSoon(logger: LeveledLogger): void {
  setTimeout(() => {
    logger.warn({ open: process.getActiveResourcesInfo() }, 'resources were left open after shutdown; exiting');
    process.exit();
  }, LINGER_MS).unref();
}

/** Prints why the service did not start, and returns the exit code. */
function reportFailedStart(name: string, error: unknown, logger: LeveledLogger): number {
  const inUse = findInChain(error, (each) => errnoOf(each) === 'EADDRINUSE');
  if (inUse !== undefined) {
    const { address, port } = inUse as { address?: string; port?: number };
    say(
      name,
      `port in use: another process is listening on ${address ?? 'the address'}:${port ?? '?'}; stop it or choose another port`,
    );
    return EXIT.portInUse;
  }
  const missing = findInChain(error, isMissingAddress);
  if (missing instanceof Error) {
    const settings = name === 'server' ? '"listen" or cluster.address' : '"listen"';
    const advice = `start again when the network is up, or correct the host under ${settings}`;
    say(name, `cannot start: this machine does not have the address to listen on (${missing.message}); ${advice}`);
    return EXIT.failed;
  }
  if (!isDomainError(error)) {
    say(name, `cannot start: ${error instanceof Error ? error.message : String(error)}`);
    logger.error({ error: describeError(error) }, 'startup failed');
    return EXIT.failed;
  }
  if (error.code !== 'INVALID_CONFIG') {
    say(name, `cannot start: ${error.message} (${error.code}; ${errorCatalogue[error.code].advice})`);
    return EXIT.failed;
  }
  for (const line of error.message.split('\n')) say(name, `configuration: ${line}`);
  return refusalCode(error);
}

/** At boot, an interface may get its address, or a host name may resolve, only after the service has started. */
function isMissingAddress(error: unknown): boolean {
  const { syscall, code } = error as NodeJS.ErrnoException;
  // A link-local IPv6 address fails with EINVAL or ENODEV until its interface exists.
  return syscall === 'getaddrinfo' || (syscall === 'listen' && /^(EADDRNOTAVAIL|EINVAL|ENODEV)$/.test(code ?? ''));
}

function findInChain(error: unknown, matches: (error: unknown) => boolean): unknown {
  let each = error;
  for (let depth = 0; depth < 16 && each !== undefined && each !== null; depth++) {
    if (matches(each)) return each;
    if (each instanceof SuppressedError) {
      return findInChain(each.error, matches) ?? findInChain(each.suppressed, matches);
    }
    each = each instanceof Error ? each.cause : undefined;
  }
  return undefined;
}

/** Whether the shutdown itself caused the error, in which case it is not a failure. */
function isAbort(error: unknown, reason: unknown): boolean {
  return findInChain(error, (each) => each === reason || isCancellation(each)) !== undefined;
}

function isCancellation(error: unknown): boolean {
  if (isDomainError(error)) return error.code === 'CANCELLED' || error.code === 'SHUTTING_DOWN';
  return error instanceof Error && error.name === 'AbortError';
}

function say(name: string, text: string): void {
  process.stderr.write(`fleetmq ${name}: ${text}\n`);
}
