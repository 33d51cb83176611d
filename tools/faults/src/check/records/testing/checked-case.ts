/** A test case for the record checker: a history with exactly one anomaly, and similar histories that are valid. */
import type { RecordCheckOptions } from '../check-records.ts';
import type { FindingName } from '../findings.ts';
import type { WrittenHistory } from './written-history.ts';

type Write = (history: WrittenHistory) => WrittenHistory;

export interface Case {
  readonly name: FindingName;
  readonly what: string;
  readonly found: Write;
  readonly neighbours: Readonly<Record<string, Write>>;
  readonly options?: RecordCheckOptions;
}

/** One process writes two values to the log. */
export const two: Write = (history) => history.send(['a'], [0]).send(['b'], [1]);
export const both = [
  [0, 'a'],
  [1, 'b'],
] as const;
export const [a, b] = both;
