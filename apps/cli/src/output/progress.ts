/** A progress bar on stderr. It appears only on a terminal, and only for work of a known size. */
/// <reference path="./cli-progress.d.ts" />
import type { Terminal } from '../terminal.ts';
import { type QuietOption, say } from './notices.ts';

export interface Progress {
  /** `text` appears after the bar. */
  update(done: number, text: string): void;
  /** Prints a notice above the bar. */
  say(text: string): void;
  stop(): void;
}

/** Shows no bar if `total` is undefined. */
export async function startProgress(
  terminal: Terminal,
  options: QuietOption,
  total: number | undefined,
): Promise<Progress> {
  if (total === undefined || !terminal.isErrorTerminal || options.quiet === true) {
    return { update: () => undefined, say: (text) => void say(terminal, options, text), stop: () => undefined };
  }
  const { SingleBar } = (await import('cli-progress')).default;
  const bar = new SingleBar({
    format: '{bar} {percentage}% {text}',
    stream: terminal.stderr as NodeJS.WritableStream,
    clearOnComplete: true,
    hideCursor: true,
    etaBuffer: 100,
  });
  bar.start(total, 0, { text: '' });
  let last = { done: 0, text: '' };
  return {
    update(done, text) {
      last = { done, text };
      bar.update(done, { text });
    },
    say(text) {
      bar.stop();
      void say(terminal, options, text);
      bar.start(total, last.done, { text: last.text });
    },
    stop: () => bar.stop(),
  };
}
