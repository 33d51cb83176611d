/**
 * Leaves out the default timestamps of a device whose clock has differed from the gateway's, because brokers refuse a record from the
 * future and delete an old one early. Such a record gets its append time. The client never estimates the servers' time, because
 * either clock may be the wrong one, and may be corrected at any moment. A clock that has always agreed keeps its timestamps.
 *
 * A job's `at` probably comes from the same wrong clock, as in `Date.now() + ms`, so the job of such a device is due after the delay.
 */
import type { RecordHeader } from '@fleetmq/record';
import { type Clock, DomainError } from '@fleetmq/shared';
import { withoutDueTime } from '../values/due-time.ts';

const toleranceMs = 10_000;
/** A device time this far from the last comparison may follow a change of the clock. Metadata in use is younger. */
const validMs = 60_000;

export class GatewayClock {
  readonly #clock: Clock;
  #comparedAtMs: number | undefined;
  #hasDiffered = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Takes the time in a topic's metadata, which is 0 from a broker, and the device's time at the request. */
  compare(gatewayMs: number, sentAtMs: number): void {
    if (gatewayMs === 0 || this.#hasDiffered) {
      this.#comparedAtMs = undefined;
      return;
    }
    const nowMs = this.#clock.wallMs();
    if (Math.abs(nowMs - sentAtMs) > validMs) {
      throw new DomainError('NOT_AVAILABLE', 'the device slept, or its clock changed, during a metadata request');
    }
    this.#comparedAtMs = nowMs;
    this.#hasDiffered = gatewayMs < sentAtMs - toleranceMs || gatewayMs > nowMs + toleranceMs;
  }

  /** Whether the metadata must be refreshed before the record gets its timestamp. */
  isStaleFor({ timestampMs, hasOwnTime }: Timed): boolean {
    return hasOwnTime === false && Math.abs(timestampMs - (this.#comparedAtMs ?? timestampMs)) > validMs;
  }

  corrected<Record extends Timed>(record: Record): Record {
    if (!this.#hasDiffered || record.hasOwnTime !== false) return record;
    if (!record.isJob || record.headers === undefined) return { ...record, isUndated: true };
    return { ...record, isUndated: true, headers: withoutDueTime(record.headers) };
  }
}

interface Timed {
  readonly timestampMs: number;
  readonly hasOwnTime?: boolean;
  readonly isUndated?: boolean;
  readonly isJob?: boolean;
  readonly headers?: readonly RecordHeader[] | undefined;
}
