/** Controls the process that runs the abusive clients, and watches the servers' memory meanwhile. */
import { type ChildProcess, fork } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { fileURLToPath } from 'node:url';
import type { HostileOrder, HostileReport } from './tally.ts';

const lowestPriority = 19;

export class HostileCallers implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;

  /**
   * With `isMeek`, the child runs at the lowest priority relative to this process. Real abusive clients have their own
   * machines, so they should not take CPU time from the servers. Tests must not use it, because on a busy machine the
   * child would generate too little load.
   */
  constructor({ isMeek = false } = {}) {
    this.#child = fork(fileURLToPath(new URL('./worker.ts', import.meta.url)));
    if (isMeek) setPriority(this.pid, Math.min(lowestPriority, getPriority() + lowestPriority));
    this.#ended = new Promise((resolve) => this.#child.once('exit', resolve));
  }

  get pid(): number {
    return this.#child.pid as number;
  }

  /** Returns the available kinds of abusive client. Call this once, before anything else. */
  kinds(): Promise<readonly string[]> {
    return this.#answer<readonly string[]>();
  }

  /** Runs one kind of client, and resolves when its time is up. */
  async run(order: HostileOrder): Promise<HostileReport> {
    const answer = this.#answer<HostileReport | { readonly failure: string }>();
    this.#child.send(order);
    const report = await answer;
    if ('failure' in report) throw new Error(report.failure);
    return report;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.connected) this.#child.disconnect();
    await this.#ended;
  }

  #answer<Answer>(): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const end = (): void => reject(new Error('the process of the hostile callers has ended'));
      this.#child.once('exit', end);
      this.#child.once('message', (message) => {
        this.#child.off('exit', end);
        resolve(message as Answer);
      });
    });
  }
}

/** Watches the resident memory of a process. */
export class MemoryWatch implements Disposable {
  readonly #pid: number;
  readonly #timer: NodeJS.Timeout;
  #peakMb = 0;

  constructor(pid: number) {
    this.#pid = pid;
    this.#timer = setInterval(() => this.#look(), 100);
  }

  /** Returns the peak since the previous call. */
  takePeakMb(): number {
    this.#look();
    const peakMb = this.#peakMb;
    this.#peakMb = 0;
    return peakMb;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #look(): void {
    const line = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${this.#pid}/status`, 'utf8'));
    this.#peakMb = Math.max(this.#peakMb, Number(line?.[1] ?? 0) / 1024);
  }
}
