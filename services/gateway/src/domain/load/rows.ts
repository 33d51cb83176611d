/**
 * What the formats of a bulk load have in common. A row is the unit at which a load can stop and resume: an NDJSON
 * line, a CSV row or a batch. Reading one depends only on the bytes from its start, so the chunking of the input never
 * matters.
 */
import type { RecordHeader } from '@fleetmq/record';
import { DomainError, type ErrorName } from '@fleetmq/shared';

export interface LoadRecord {
  readonly key?: Uint8Array | undefined;
  readonly value: Uint8Array | undefined;
  readonly headers?: readonly RecordHeader[];
  readonly timestampMs?: number | undefined;
}

export interface Row {
  /** The index after the row and its line ending. */
  readonly next: number;
  /** The number of line endings in the row, including its own. A batch counts as one line. */
  readonly lines: number;
  /** The input ended before the row's line ending. */
  readonly isUnterminated: boolean;
  /** Empty for a blank row. */
  readonly records: readonly LoadRecord[];
}

/** Returns undefined if the row may continue after `bytes`. Throws a DomainError if it is invalid. */
export type RowReader = (bytes: Uint8Array, start: number, isLast: boolean) => Row | undefined;

/** A fault in the input, which the response reports together with the position at which to resume. */
export class InputFault extends DomainError {
  /** The line on which the invalid row starts, or 0 if the fault is not in a row. */
  readonly line: number;

  constructor(code: ErrorName, message: string, line = 0) {
    super(code, message);
    this.line = line;
  }
}

export function rowFault({ code, message }: DomainError, line: number, unit = 'line'): InputFault {
  return new InputFault(code, `${unit} ${line}: ${message}`, line);
}

export function invalid(message: string): DomainError {
  return new DomainError('INVALID_REQUEST', message);
}
