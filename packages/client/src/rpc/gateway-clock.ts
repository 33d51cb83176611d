/**
 * Replaces the default timestamps of a device whose clock is wrong, because brokers refuse a record from the future and
 * delete an old one early. It learns the gateway's time from topic metadata. A clock that has always been right keeps its
 * timestamps exactly.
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
  /** Undefined until the device's clock has been wrong. */
  #offsetMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Takes the time in a response, which is 0 from a broker or an older gateway, and the device's time at the request. */
  compare(gatewayMs: number, sentAtMs: number): void {
    if (gatewayMs === 0) {
      this.#comparedAtMs = undefined;
      return;
    }
    const nowMs = this.#clock.wallMs();
    if (Math.abs(nowMs - sentAtMs) > validMs) {
      throw new DomainError('NOT_AVAILABLE', 'the device slept, or its clock changed, during a metadata request');
    }
    this.#comparedAtMs = nowMs;
    const deviceMs = gatewayMs - (this.#offsetMs ?? 0);
    if (deviceMs < sentAtMs - toleranceMs || deviceMs > nowMs + toleranceMs) this.#offsetMs = gatewayMs - nowMs;
  }

  /** Whether the metadata must be refreshed before the record gets its timestamp. */
  isStaleFor({ timestampMs, hasOwnTime }: Timed): boolean {
    return hasOwnTime === false && Math.abs(timestampMs - (this.#comparedAtMs ?? timestampMs)) > validMs;
  }

  corrected<Record extends Timed>(record: Record): Record {
    if (this.#offsetMs === undefined || record.hasOwnTime !== false) return record;
    const timestampMs = Math.floor(this.#clock.wallMs() + this.#offsetMs);
    if (!record.isJob || record.headers === undefined) return { ...record, timestampMs };
    return { ...record, timestampMs, headers: withoutDueTime(record.headers) };
  }
}

interface Timed {
  readonly timestampMs: number;
  readonly hasOwnTime?: boolean;
  readonly isJob?: boolean;
  readonly headers?: readonly RecordHeader[] | undefined;
}
