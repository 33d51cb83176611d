/** Calls the functions of a child process, one at a time. A process's open-file limit may allow only one set of connections. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { forgetChild, rememberChild } from '../processes.ts';

type Functions = Record<string, (argument: never) => Promise<unknown>>;

export class Child<Api extends Functions> implements Disposable {
  readonly pid: number;
  readonly #process: ChildProcess;
  readonly #exited = new AbortController();

  constructor(entry: URL) {
    this.#process = fork(entry);
    this.pid = this.#process.pid as number;
    rememberChild(this);
    this.#process.once('exit', (code) => {
      forgetChild(this);
      this.#exited.abort(new Error(`${entry} exited with code ${code}`));
    });
  }

  async call<Name extends keyof Api>(name: Name, argument: Parameters<Api[Name]>[0]): Promise<ReturnType<Api[Name]>> {
    const { signal } = this.#exited;
    signal.throwIfAborted();
    this.#process.send({ name, argument });
    const [{ result }] = await once(this.#process, 'message', { signal });
    return result;
  }

  [Symbol.dispose](): void {
    this.#process.kill('SIGKILL');
  }
}

/** A function that rejects ends the process. */
export function serveParent(api: Functions): void {
  process.on('message', async ({ name, argument }: { name: string; argument: never }) => {
    process.send?.({ result: await api[name]?.(argument) });
  });
  process.once('disconnect', () => process.exit());
}
