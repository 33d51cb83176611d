/** The refusal of a caller at one of this node's limits. Another node's refusal arrives as a plain DomainError. */
import { DomainError, type DomainErrorOptions } from '../errors/errors.ts';
import type { Subject } from './condition.ts';

export interface Limit {
  /** Absent for a fixed limit. */
  readonly setting?: string | undefined;
  /** Whether a capacity that callers share is used up. Otherwise, a retry soon succeeds, or only this caller is over its limit. */
  readonly isFull?: boolean | undefined;
  /** The topic, queue or group that the message names. Default: the node. */
  readonly subject?: Subject | undefined;
  readonly remedy?: string | undefined;
}

export class LimitExceeded extends DomainError {
  readonly #limit: Limit;

  constructor(message: string, options: Limit & DomainErrorOptions = {}) {
    super('LIMIT_EXCEEDED', message, options);
    this.#limit = options;
  }

  get limit(): Limit {
    return this.#limit;
  }
}
