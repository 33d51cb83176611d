/**
 * Reports each record's outcome to its caller's promise, to `onDelivery`, or else to the next `flush`, so that no
 * failure goes unnoticed. A settled record also returns its space to the budget.
 */
import { DomainError, isDomainError } from '@fleetmq/shared';
import type { BatchPosition, ProducerBatch } from './batch.ts';
import type { Budget } from './budget.ts';
import type { DeliveryReport } from './options.ts';
import type { TellPlaced } from './receipts.ts';
import type { Accepted } from './record.ts';

export class DeliveryReports {
  readonly #budget: Budget;
  readonly #onDelivery: ((report: DeliveryReport) => void) | undefined;
  /** The failures that have not been reported to the application. */
  #unreported: { readonly first: DomainError; records: number } | undefined;

  constructor(budget: Budget, onDelivery: ((report: DeliveryReport) => void) | undefined) {
    this.#budget = budget;
    this.#onDelivery = onDelivery;
  }

  /** Fails a record that could not be added to a batch. */
  refuse(record: Accepted, error: DomainError, onPlaced: TellPlaced | undefined): void {
    this.#budget.give(record.cost, 1);
    onPlaced?.(error);
    record.trace?.refused(error);
    const { topic, partition = -1, context } = record;
    const report = {
      topic,
      partition,
      recordCount: 1,
      contexts: [context],
      error,
      baseOffset: undefined,
      timestampMs: undefined,
    };
    this.#report(report, onPlaced === undefined ? 1 : 0);
  }

  /** This is an arrow function so that it can be passed as a callback. */
  readonly settle = (batch: ProducerBatch, result: BatchPosition | DomainError): void => {
    const { topic, partition, recordCount } = batch;
    const isFailed = isDomainError(result);
    const report: DeliveryReport = {
      topic,
      partition,
      recordCount,
      contexts: batch.contexts ?? [],
      error: isFailed ? result : undefined,
      baseOffset: isFailed ? undefined : result.baseOffset,
      timestampMs: isFailed ? undefined : result.timestampMs,
    };
    this.#report(report, recordCount - batch.awaitedCount);
    if (isFailed) batch.reject(result);
    else batch.resolve(result);
    this.#budget.give(batch.cost, recordCount);
  };

  /** Throws if there have been unreported failures since the last call. */
  throwUnreported(): void {
    const failed = this.#unreported;
    if (failed === undefined) return;
    this.#unreported = undefined;
    const { code, message, retriable, outcomeUnknown } = failed.first;
    throw new DomainError(code, `${failed.records} records were not delivered; the first: ${message}`, {
      retriable,
      outcomeUnknown,
      cause: failed.first,
    });
  }

  #report(report: DeliveryReport, unawaitedCount: number): void {
    const onDelivery = this.#onDelivery;
    if (onDelivery !== undefined) {
      // The callback is deferred so that it cannot interrupt the producer. If it throws, the exception is uncaught.
      queueMicrotask(() => onDelivery(report));
    } else if (report.error !== undefined && unawaitedCount > 0) {
      this.#unreported ??= { first: report.error, records: 0 };
      this.#unreported.records += unawaitedCount;
    }
  }
}
