import { recognizeAcrossCopies } from './across-copies.ts';
import { DomainError } from './errors.ts';

/** A conditional append was not written, and never will be, because another record is committed at its offset. */
export class OffsetConflictError extends DomainError {
  /** The offset after the partition's last committed record, as of the conflict. */
  readonly nextOffset: number;

  constructor(message: string, nextOffset: number) {
    super('OFFSET_CONFLICT', message);
    this.nextOffset = nextOffset;
  }
}
recognizeAcrossCopies(OffsetConflictError, 'OffsetConflictError');
