/** The steps of every destructive command: say what would be lost, then stop for `--dry-run`, or ask unless `--yes` was given. */
import { createInterface } from 'node:readline';
import { Cancelled, UsageError } from './failure.ts';
import { escapeText } from './output/escape.ts';
import { say } from './output/notices.ts';
import { printOne } from './output/print.ts';
import type { CommonOptions, OutputOptions } from './session.ts';
import type { Terminal } from './terminal.ts';

export interface ConfirmOptions extends OutputOptions {
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

export interface DestructiveOptions extends CommonOptions, ConfirmOptions {}

export interface Plan {
  /** Completes "This will ...", and names everything that would be lost. */
  readonly action: string;
  /** What a dry run prints as JSON. */
  readonly plain: object;
}

/** Fails if `confirm` would have to ask and cannot. Commands call it before they connect. */
export function requireConfirmable(terminal: Terminal, options: ConfirmOptions, action: string): void {
  if (options.yes === true || options.dryRun === true || terminal.isInteractive) return;
  throw new UsageError(
    `this would ${action}, and there is no terminal to ask on: give --yes`,
    'add --dry-run to preview it',
  );
}

/**
 * @returns true to proceed, or false for a dry run, after printing the plan.
 * @throws UsageError if the user declines or cannot be asked.
 */
export async function confirm(terminal: Terminal, options: ConfirmOptions, { action, plain }: Plan): Promise<boolean> {
  requireConfirmable(terminal, options, action);
  if (options.dryRun === true) {
    await printOne(terminal, options.output, { ...plain, dryRun: true }, () => [`dry run: this would ${action}`]);
    return false;
  }
  if (terminal.interrupted.aborted) throw new Cancelled('interrupted, so nothing was changed');
  if (options.yes === true) return true;
  const lines = createInterface({ input: terminal.stdin, output: terminal.stderr, signal: terminal.interrupted });
  // Ctrl-C and Ctrl-D close the interface without an answer.
  const answer = await new Promise<string | undefined>((resolve) => {
    lines
      .once('close', () => resolve(undefined))
      .question(`This will ${escapeText(action)}. Continue? [y/N] `, resolve);
  });
  lines.close();
  if (answer === undefined) await say(terminal, {}, '');
  else if (/^y(es)?$/i.test(answer.trim())) return true;
  throw new UsageError('not confirmed, so nothing was changed', 'answer y to continue');
}
