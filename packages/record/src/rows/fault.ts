/** Why a load's input cannot be read, with the options that would settle it as data that a UI can offer. */
import { DomainError } from '@fleetmq/shared';
import { RowSyntaxError } from './row.ts';

/** An option that resolves a fault if its condition holds. */
export interface LoadRemedy {
  /** `encoding` is an option of the load, and the others are members of its `csv`. */
  readonly option:
    | 'encoding'
    | 'delimiter'
    | 'headerLine'
    | 'columns'
    | 'quoting'
    | 'skipFooter'
    | 'padRows'
    | 'decimalMark'
    | 'pointColumns'
    | 'nullValues'
    | 'textColumns';
  readonly value: string | number | boolean | readonly string[];
  /** A second member of `csv` that must be set with the first. */
  readonly and?: Pick<LoadRemedy, 'option' | 'value'>;
  /** Completes the sentence "Set the option ...". */
  readonly when: string;
}

export class ReadFault extends DomainError {
  readonly line: number | undefined;
  /** The message without its remedies. */
  readonly problem: string;
  readonly remedies: readonly LoadRemedy[];
  /** The message without its line and its remedies. */
  readonly text: string;

  constructor(line: number | undefined, text: string, remedies: readonly LoadRemedy[] = []) {
    const problem = line === undefined ? text : `line ${line}: ${text}`;
    const advice = remedies.map((remedy) => `${settingOf(remedy)} ${remedy.when}`);
    super('INVALID_REQUEST', advice.length === 0 ? problem : `${problem}; set ${advice.join(', or ')}`);
    this.line = line;
    this.problem = problem;
    this.remedies = remedies;
    this.text = text;
  }

  withRemedies(remedies: readonly LoadRemedy[]): ReadFault {
    return new ReadFault(this.line, this.text, remedies);
  }
}

function settingOf({ option, value, and }: Omit<LoadRemedy, 'when'>): string {
  return `${option === 'encoding' ? '' : 'csv.'}${option} to ${JSON.stringify(value)}${and ? ` and ${settingOf(and)}` : ''}`;
}

export const noQuoting: LoadRemedy = { option: 'quoting', value: false, when: 'if quotes are ordinary characters' };

const remediesBySyntax: Readonly<Record<RowSyntaxError['kind'], readonly LoadRemedy[]>> = {
  encoding: [{ option: 'encoding', value: 'windows-1252', when: "if that is the file's encoding" }],
  nul: [
    { option: 'encoding', value: 'utf-16le', when: 'if it is UTF-16 as Windows saves it' },
    { option: 'encoding', value: 'utf-16be', when: 'if it is big-endian UTF-16' },
  ],
  quoting: [noQuoting],
  binary: [],
  json: [],
};

/** Rethrows anything that is not a syntax error. */
export function syntaxFault(error: unknown, line: number): ReadFault {
  if (!(error instanceof RowSyntaxError)) throw error;
  // UTF-16 would have failed on its first line.
  const isStrayNul = error.kind === 'nul' && line > 1;
  return new ReadFault(line, error.message, isStrayNul ? [] : remediesBySyntax[error.kind]);
}
