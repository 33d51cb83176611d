/** An in-memory Terminal for tests. */
import { Readable, Writable } from 'node:stream';
import { run } from '../program.ts';
import type { Terminal } from '../terminal.ts';

export interface TestTerminal extends Terminal {
  readonly out: () => string;
  readonly outBytes: () => Buffer;
  readonly err: () => string;
  readonly interrupt: () => void;
}

export interface TestTerminalOptions {
  readonly stdin?: string | Buffer | Readable | undefined;
  /** Sets FLEETMQ_URL. The default is invalid, so that a test can never reach a cluster on the default port. */
  readonly url?: string;
  /** Further variables. Without XDG_CONFIG_HOME there are no contexts, and an empty FLEETMQ_URL lets one apply. */
  readonly env?: Record<string, string>;
  /** Makes all three streams count as terminals. */
  readonly isTty?: boolean;
  readonly stdout?: Writable;
}

export function testTerminal(options: TestTerminalOptions = {}): TestTerminal {
  const { stdin = '', url = 'unset://', isTty = false } = options;
  const interrupt = new AbortController();
  const output: Record<'out' | 'err', Buffer[]> = { out: [], err: [] };
  const sink = (name: 'out' | 'err'): Writable =>
    new Writable({
      write(chunk, _encoding, done) {
        output[name].push(chunk);
        done();
      },
    });
  return {
    stdin: stdin instanceof Readable ? stdin : Readable.from([Buffer.from(stdin)]),
    stdout: (options.stdout ?? sink('out')).on('error', () => undefined),
    stderr: sink('err'),
    env: { FLEETMQ_URL: url, ...options.env },
    isInteractive: isTty,
    isOutputTerminal: isTty,
    isErrorTerminal: isTty,
    hasColour: false,
    interrupted: interrupt.signal,
    out: () => Buffer.concat(output.out).toString(),
    outBytes: () => Buffer.concat(output.out),
    err: () => Buffer.concat(output.err).toString(),
    interrupt: () => interrupt.abort('SIGINT'),
  };
}

export interface Outcome {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** Runs `fleetmq ARGS` in this process. */
export async function execute(args: readonly string[], options: TestTerminalOptions = {}): Promise<Outcome> {
  const terminal = testTerminal(options);
  const code = await run(terminal, args);
  return { code, out: terminal.out(), err: terminal.err() };
}

export interface Commands {
  execute(args: readonly string[], stdin?: TestTerminalOptions['stdin']): Promise<Outcome>;
  /** Returns stdout, and throws unless the exit code is 0. */
  succeed(args: readonly string[], stdin?: TestTerminalOptions['stdin']): Promise<string>;
}

/** Runs commands against the gateway at `url`. */
export function commandsFor(url: string): Commands {
  return {
    execute: (args, stdin) => execute(args, { url, stdin }),
    async succeed(args, stdin) {
      const { code, out, err } = await execute(args, { url, stdin });
      if (code !== 0) throw new Error(`fleetmq ${args.join(' ')} exited with ${code}: ${err}`);
      return out;
    },
  };
}
