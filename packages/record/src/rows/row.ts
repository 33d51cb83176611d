/** What the readers of text rows have in common. */
import { DomainError } from '@fleetmq/shared';

export interface RowExtent {
  /** The index after the row and its line ending. */
  readonly next: number;
  /** The line endings in the row, including its own. */
  readonly lines: number;
  /** The input ended before the row's line ending. */
  readonly isUnterminated: boolean;
}

/** A row cannot be parsed. `kind` is the layer at which it fails, which decides what a caller can advise. */
export class RowSyntaxError extends DomainError {
  readonly kind: 'encoding' | 'nul' | 'binary' | 'quoting' | 'json';

  constructor(kind: RowSyntaxError['kind'], message: string) {
    super('INVALID_REQUEST', message);
    this.kind = kind;
  }
}
