/** Logs that a limit was reached, at most once a minute for each text. Texts must come from a fixed set. */

import type { DomainError } from '../errors/errors.ts';
import type { Clock, Logger } from '../ports/ports.ts';
import type { Conditions } from './conditions.ts';
import { type Limit, LimitExceeded } from './limit-exceeded.ts';

const intervalMs = 60_000;

export class LimitLog {
  readonly #logger: Logger;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #silentUntilMs = new Map<string, number>();
  readonly #conditions: Conditions | undefined;

  constructor(logger: Logger, clock: Pick<Clock, 'monotonicMs'>, conditions?: Conditions) {
    this.#conditions = conditions;
    this.#logger = logger;
    this.#clock = clock;
  }

  warn(text: string, fields: Record<string, unknown> = {}): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < (this.#silentUntilMs.get(text) ?? nowMs)) return;
    this.#silentUntilMs.set(text, nowMs + intervalMs);
    this.#logger.warn(fields, text);
  }

  /** Logs the text, raises the limit's condition, and returns the LIMIT_EXCEEDED for the caller. */
  refusal(
    text: string,
    limit: Limit & { readonly retryAfterMs: number },
    fields?: Record<string, unknown>,
  ): DomainError {
    this.warn(text, fields);
    const error = new LimitExceeded(text, limit);
    this.#conditions?.noteRefusal(error);
    return error;
  }
}
