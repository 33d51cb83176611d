/** Reports a failing export as a condition. It logs when the export of a signal starts to fail and when it recovers, rather than each failed attempt. */
import type { Logger } from '@fleetmq/shared';
import { type Conditions, taskFailing } from '@fleetmq/shared';
import { type ExportResult, ExportResultCode } from '@opentelemetry/core';

/** The next export may be far off, as on a node without sampled requests. */
const reportedMs = 120_000;

export class ExportHealth {
  readonly #signal: string;
  readonly #logger: Logger;
  #wasAccepted = true;
  #failure: { readonly problem: string; readonly atMs: number } | undefined;

  constructor(signal: 'traces' | 'metrics', logger: Logger, conditions?: Conditions) {
    this.#signal = signal;
    this.#logger = logger;
    conditions?.watch(() => {
      if (this.#failure === undefined || performance.now() - this.#failure.atMs >= reportedMs) return [];
      return taskFailing(conditions.node, `exporting ${signal} over OTLP`, this.#failure.problem);
    });
  }

  /** Returns whether the export succeeded. */
  note({ code, error }: ExportResult): boolean {
    const isAccepted = code === ExportResultCode.SUCCESS;
    this.#failure = isAccepted
      ? undefined
      : { problem: error?.message || 'the collector did not accept them', atMs: performance.now() };
    if (isAccepted === this.#wasAccepted) return isAccepted;
    this.#wasAccepted = isAccepted;
    if (isAccepted) this.#logger.info({}, `the collector accepts ${this.#signal} again`);
    else
      this.#logger.warn({ error }, `cannot export ${this.#signal}; they are dropped until the collector accepts them`);
    return isAccepted;
  }
}
