/** Turns the error of a load into a failure that says how to continue, with options as the command line spells them. */
import { LoadError, type LoadRemedy } from '@fleetmq/client';
import { Cancelled, CommandError, describeFailure, exitCode } from '../failure.ts';
import { InputError } from '../input/input-error.ts';
import { shellWord } from '../output/escape.ts';
import type { Format } from './prepare.ts';

export interface Run {
  /** How to run the same load again. */
  readonly again: string;
  readonly loadId: string;
  readonly format: Format | undefined;
  readonly hasKey: boolean;
  /** Some records are stored, so another run resumes. */
  readonly hasStored: boolean;
  readonly isInterrupted: boolean;
}

export function explain(
  error: unknown,
  { again, loadId, format, hasKey, hasStored, isInterrupted }: Run,
): CommandError {
  if (isInterrupted) return new Cancelled('interrupted before the end of the input', `${again} to resume`);
  const failure = describeFailure(error);
  const { line, remedies = [], problem = failure.message, progress } = error instanceof LoadError ? error : {};
  const isInvalid = failure.code === 'INVALID_REQUEST';
  if (isInvalid && line === undefined && hasKey) {
    // An invalid expression is shown on further lines, with a marker under the fault.
    const [message = '', ...details] = problem.split('\n');
    return new CommandError({ ...failure, exitCode: exitCode.usage, message, details, advice: undefined });
  }
  // The gateway's own messages name the fields of its API. It reads CSV only for loads that have no column types.
  const isFromGateway = line === undefined || (progress?.csv !== undefined && !('columns' in progress));
  let message = isFromGateway ? withFlags(problem) : problem;
  // Line numbers count the lines of the conversion.
  if (format === 'json' && line !== undefined) message = message.replace(/^line /, 'value ');
  if (isInvalid || line !== undefined || error instanceof InputError) {
    const fix =
      remedies.map(describeRemedy).join(', or ') ||
      (error instanceof InputError && error.advice) ||
      'correct the input';
    const advice = hasStored
      ? `${fix}, then ${again} to resume; the records before it are stored`
      : `${fix}; nothing was stored`;
    return new CommandError({ ...failure, exitCode: exitCode.usage, message, advice });
  }
  if (failure.code === 'DUPLICATE_REQUEST') {
    const advice = `restore what "${loadId}" was loaded with, or pass a new --id, which stores the whole file in addition to the earlier records; to replace those, load into a new topic`;
    return new CommandError({ ...failure, message, advice });
  }
  if (failure.code === 'UNKNOWN_PRODUCER') return new CommandError({ ...failure, message, advice: undefined });
  const isTransient = failure.exitCode === exitCode.unavailable;
  return new CommandError({ ...failure, message, advice: isTransient ? `${again} to resume` : failure.advice });
}

export function describeRemedy(remedy: LoadRemedy): string {
  return `pass ${remedy.and ? `${flagsOf(remedy.and)} ` : ''}${flagsOf(remedy)} ${remedy.when}`;
}

const repeatedFlags: Partial<Record<LoadRemedy['option'], string>> = {
  textColumns: '--text-column',
  pointColumns: '--point-column',
  nullValues: '--null',
};

function flagsOf({ option, value }: Pick<LoadRemedy, 'option' | 'value'>): string {
  const flag = repeatedFlags[option];
  if (flag !== undefined) return (value as string[]).map((each) => `${flag} ${shellWord(each)}`).join(' ');
  const name = option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  if (typeof value === 'boolean') return `--${value ? '' : 'no-'}${name}`;
  return `--${name} ${shellWord(value === '\t' ? '\\t' : String(value))}`;
}

function withFlags(message: string): string {
  return message.replace(
    /\b(?:csv\.(delimiter|header_line|decimal_mark|pad_rows|text_column)s?|(allow_duplicates))\b/g,
    (_, a, b) => `--${(a ?? b).replace('_', '-')}`,
  );
}
