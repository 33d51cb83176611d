/**
 * Everything that a command touches outside itself: the three standard streams, the environment and signals. Commands receive it as
 * an argument, so tests can run them without a process.
 */
import { createWriteStream } from 'node:fs';
import { Socket } from 'node:net';
import type { Readable, Writable } from 'node:stream';
import { onStopSignals } from '@fleetmq/shared/runtime/signals';

export interface Terminal {
  readonly stdin: Readable;
  readonly stdout: Writable;
  readonly stderr: Writable;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Stdin and stderr are terminals, so a person can answer a prompt. */
  readonly isInteractive: boolean;
  /** Stdout is a terminal, so record bytes must be escaped. */
  readonly isOutputTerminal: boolean;
  /** Stderr is a terminal, so it can show progress. */
  readonly isErrorTerminal: boolean;
  readonly hasColour: boolean;
  /** Aborts on SIGINT, SIGTERM or SIGHUP. */
  readonly interrupted: AbortSignal;
}

/** Resolves once the operating system has accepted every byte, and rejects otherwise. `consume --group` commits on that basis. */
export function write(stream: Writable, data: string | Uint8Array): Promise<void> {
  if (stream.errored !== null) return Promise.reject(stream.errored);
  return new Promise((resolve, reject) => stream.write(data, (error) => (error ? reject(error) : resolve())));
}

/** Whether the reader closed our output, as in `fleetmq consume t | head -1`. That is not a failure. */
export function isPipeError(error: unknown): boolean {
  return (error as NodeJS.ErrnoException | undefined)?.code === 'EPIPE';
}

/** The terminal of this process. */
export function processTerminal(): Terminal {
  const interrupt = new AbortController();
  onStopSignals(
    ['SIGINT', 'SIGTERM', 'SIGHUP'],
    (signal) => interrupt.abort(signal),
    (signal) => {
      // A second signal skips the graceful shutdown.
      if (signal !== 'SIGHUP') process.exit(130);
    },
  );
  const { stdin, stderr, env } = process;
  // For a file, process.stdout reports a short write as a success and drops the rest. A file stream retries, and so gets the error.
  const isFile = !((process.stdout as Writable) instanceof Socket);
  const stdout = isFile ? createWriteStream('', { fd: 1, autoClose: false }) : process.stdout;
  // `write` reports errors. Without these listeners, they would also crash the process.
  stdout.on('error', () => undefined);
  stderr.on('error', () => undefined);
  const isOutputTerminal = process.stdout.isTTY === true;
  return {
    stdin,
    stdout,
    stderr,
    env,
    isInteractive: stdin.isTTY === true && stderr.isTTY === true,
    isOutputTerminal,
    isErrorTerminal: stderr.isTTY === true,
    hasColour: isOutputTerminal && !env['NO_COLOR'],
    interrupted: interrupt.signal,
  };
}
