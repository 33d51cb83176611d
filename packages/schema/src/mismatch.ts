import { DomainError, recognizeAcrossCopies } from '@fleetmq/shared';

/** A value does not match its schema. */
export class Mismatch extends DomainError {
  /** The path of the field, such as `items[2].price`. It is empty if the fault is in the value as a whole. */
  readonly field: string;
  /** A phrase that continues the field's name, such as "must be greater than 0". */
  readonly reason: string;

  constructor(field: string, reason: string) {
    super('SCHEMA_VIOLATION', `${field === '' ? 'the value' : `field ${field}`} ${reason}`);
    this.field = field;
    this.reason = reason;
  }
}
recognizeAcrossCopies(Mismatch, 'Mismatch');
