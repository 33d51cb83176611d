/** A process that must keep running until it is stopped. Its exit at any other time is an uncaught error, which fails the run. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';

export class Daemon {
  readonly child: ChildProcess;
  #isStopping = false;

  /** Appends the output to NAME.log in the working directory. */
  constructor(name: string, [program, ...args]: string[], options: SpawnOptions & { hasChannel?: boolean } = {}) {
    const log = openSync(`${name}.log`, 'a');
    this.child = spawn(program, args, {
      ...options,
      stdio: ['ignore', log, log, options.hasChannel ? 'ipc' : 'ignore'],
    });
    closeSync(log);
    this.child.once('exit', (code, signal) => {
      if (this.#isStopping) return;
      throw new Error(
        `${name} has ended with ${signal ?? code}:\n${readFileSync(`${name}.log`, 'utf8').slice(-3_000)}`,
      );
    });
  }

  /** Resolves with the exit code. The timeout is that of the systemd unit. */
  async stop(signal: NodeJS.Signals): Promise<number | null> {
    this.#isStopping = true;
    this.child.kill(signal);
    const [code] = await once(this.child, 'exit', { signal: AbortSignal.timeout(90_000) });
    return code;
  }
}
