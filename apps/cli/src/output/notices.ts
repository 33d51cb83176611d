/** Messages for people, on stderr. They are escaped, `--quiet` suppresses them, and a failure to write one never fails a command. */
import { type Terminal, write } from '../terminal.ts';
import { escapeText } from './escape.ts';

export interface QuietOption {
  readonly quiet?: boolean;
}

/** Prints one line. */
export async function say(terminal: Terminal, { quiet }: QuietOption, text: string): Promise<void> {
  if (quiet !== true) await write(terminal.stderr, `${escapeText(text)}\n`).catch(() => undefined);
}

/** After this long without progress, a person wants to know what the command is waiting for. */
export const idleMs = 1000;

export interface IdleNotice extends Disposable {
  /** Reports progress, which restarts the wait. */
  postpone(): void;
}

/** On a terminal, prints what `describe` returns whenever the command is idle, unless it is undefined or was just printed. */
export function sayWhenIdle(terminal: Terminal, options: QuietOption, describe: () => string | undefined): IdleNotice {
  let last: string | undefined;
  const check = (): void => {
    const text = describe();
    if (text === undefined || text === last) return;
    last = text;
    void say(terminal, options, text);
  };
  const timer = terminal.isErrorTerminal ? setInterval(check, idleMs) : undefined;
  return { postpone: () => timer?.refresh(), [Symbol.dispose]: () => clearInterval(timer) };
}
