/**
 * Finds the header of a CSV load as the client does, within a gateway's limits and with the options of its API. The
 * header is stored with the load, so that the load can resume in the middle of the file.
 */

import { findLayout, type Layout, type LoadRemedy, ReadFault, showsLayout } from '@fleetmq/record/rows';
import { invalid, rowFault } from './rows.ts';

export interface CsvHeader {
  readonly delimiter: string;
  /** The header row's cells, as written. */
  readonly cells: readonly string[];
  readonly line: number;
  /** The number of non-blank rows above the header. */
  readonly titleRows: number;
  /** The position and line after the header row. */
  readonly dataPosition: number;
  readonly dataLine: number;
}

export interface CsvHints {
  /** An empty string means that the delimiter is detected automatically. */
  readonly delimiter: string;
  /** 0 means that the header line is detected automatically. */
  readonly headerLine: number;
}

const sampleBytesMax = 256 * 1024;
const headerLengthMax = 64 * 1024;
const fieldsByOption: Partial<Record<LoadRemedy['option'], string>> = {
  delimiter: 'csv.delimiter',
  headerLine: 'csv.header_line',
};

/** `input` starts at position 0. Returns undefined until enough of it has arrived, and for a file without rows. */
export function findHeader(input: Uint8Array, isLast: boolean, hints: CsvHints): CsvHeader | undefined {
  const layout = layoutOf(input, isLast, hints);
  if (layout === undefined) return undefined;
  const { delimiter, cells, headerLine: line, titleRows, data } = layout;
  if (cells.join().length > headerLengthMax) {
    throw rowFault(invalid(`the header row is longer than ${headerLengthMax} characters`), line);
  }
  return { delimiter, cells, line, titleRows, dataPosition: data.position, dataLine: data.line };
}

function layoutOf(input: Uint8Array, isLast: boolean, hints: CsvHints): Layout | undefined {
  const options = { delimiter: hints.delimiter, headerLine: hints.headerLine || undefined };
  try {
    if (input.length > sampleBytesMax) return findLayout(input.subarray(0, sampleBytesMax), false, options);
    return isLast || showsLayout(input, options) ? findLayout(input, isLast, options) : undefined;
  } catch (error) {
    if (!(error instanceof ReadFault)) throw error;
    const advice = error.remedies.flatMap(adviceOf).join(', or ');
    throw rowFault(invalid(advice === '' ? error.text : `${error.text}; ${advice}`), error.line ?? hints.headerLine);
  }
}

/** Omits the remedies that only the client has. */
function adviceOf({ option, value, when }: LoadRemedy): string[] {
  if (option === 'columns') return [`add a header row ${when}`];
  const field = fieldsByOption[option];
  return field === undefined ? [] : [`set ${field} to ${JSON.stringify(value)} ${when}`];
}
