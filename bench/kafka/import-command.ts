/** Runs `fleetmq import kafka` as a process, and observes its notices and its memory. The conformance suite uses it too. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { forgetChild, peakMb, rememberChild } from '../processes.ts';

const bin = fileURLToPath(new URL('../../apps/cli/bin/fleetmq.mjs', import.meta.url));
const sampleMs = 20;
const timeoutMs = 180_000;

export class ImportCommand implements AsyncDisposable {
  /** Its standard error so far. */
  notices = '';
  /** The kernel's peak of its resident memory, as last read before it ended. */
  peakMb = 0;
  readonly #kill: () => void;
  readonly #closed: Promise<unknown>;
  #exit: number | string | undefined;

  constructor(args: readonly string[]) {
    const child = spawn(process.execPath, [bin, 'import', 'kafka', ...args], { stdio: ['ignore', 'ignore', 'pipe'] });
    const own = { pid: child.pid as number };
    rememberChild(own);
    child.stderr.setEncoding('utf8').on('data', (text) => (this.notices += text));
    const sampler = setInterval(() => (this.peakMb = peakMb(own) || this.peakMb), sampleMs);
    this.#kill = () => child.kill('SIGKILL');
    this.#closed = once(child, 'close').then(([code, signal]) => {
      clearInterval(sampler);
      forgetChild(own);
      this.#exit = code ?? signal;
    });
  }

  /** Rejects if the command ends before the condition holds. */
  async until(what: string, holds: () => boolean): Promise<void> {
    const describe = (): string => `${what}, in the import:\n${this.notices}`;
    await waitFor(describe, () => holds() || this.#exit !== undefined, { timeoutMs, intervalMs: sampleMs });
    if (!holds()) throw new Error(`the import ended with ${this.#exit} before ${what}:\n${this.notices}`);
  }

  untilNotice(text: string): Promise<void> {
    return this.until(`the notice "${text}"`, () => this.notices.includes(text));
  }

  untilSuccess(): Promise<void> {
    return this.until('its success', () => this.#exit === 0);
  }

  /** Sends SIGKILL. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#kill();
    await this.#closed;
  }
}
