/**
 * Writes the audit lines, which are log lines with `audit: true`. Anyone can cause refusals, so their lines are limited
 * per subject or client address, and in total, and a summary reports how many were dropped. Changes are always written.
 */
import type { Logger, Timer, Timers } from '@fleetmq/shared';

/** Who made a call, and from where. */
export interface AuditSource {
  readonly principal: string;
  /** The end user that the principal's token is for. */
  readonly subject?: string;
  /** The client's IP address, also behind a gateway. */
  readonly host: string;
  /** The address of the node that forwarded the call. */
  readonly via?: string;
  readonly rpc: string;
}

const windowMs = 10_000;
const linesPerSenderMax = 200;
const linesMax = 1_000;

export class AuditLog implements Disposable {
  readonly #logger: Logger;
  readonly #timers: Timers;
  readonly #linesBySender = new Map<unknown, number>();
  #lines = 0;
  #dropped = 0;
  #window: Timer | undefined;
  #isClosed = false;

  constructor(logger: Logger, timers: Timers) {
    this.#logger = logger;
    this.#timers = timers;
  }

  refusal(fields: Record<string, unknown>, message: string): void {
    if (!this.#isClosed) this.#window ??= this.#timers.after(windowMs, () => this.#endWindow());
    const sender = fields['subject'] === undefined ? fields['host'] : `subject ${fields['subject']}`;
    const lines = this.#linesBySender.get(sender) ?? 0;
    if (lines >= linesPerSenderMax || this.#lines >= linesMax) {
      this.#dropped++;
      return;
    }
    this.#linesBySender.set(sender, lines + 1);
    this.#lines++;
    this.#logger.warn({ audit: true, ...fields }, message);
  }

  change(fields: Record<string, unknown>): void {
    this.#logger.info({ audit: true, ...fields }, 'administrative change');
  }

  /** Returns a logger whose audit warnings count as refusals, for code that writes its own audit lines. */
  limit(logger: Logger): Logger {
    return {
      debug: (fields, message) => logger.debug(fields, message),
      info: (fields, message) => logger.info(fields, message),
      warn: (fields, message) => (fields['audit'] ? this.refusal(fields, message) : logger.warn(fields, message)),
      error: (fields, message) => logger.error(fields, message),
      child: (fields) => this.limit(logger.child(fields)),
    };
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#window?.cancel();
    this.#endWindow();
  }

  #endWindow(): void {
    if (this.#dropped > 0) this.#logger.warn({ audit: true, dropped: this.#dropped }, 'too many refusals to log');
    this.#linesBySender.clear();
    this.#lines = 0;
    this.#dropped = 0;
    this.#window = undefined;
  }
}
