/**
 * Parses and formats the `grpc-timeout` header, which has at most eight digits and a unit: H, M, S, m, u or n. Parsing is
 * exact, and formatting uses the finest of m, S, M and H that fits. Source:
 * https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md ("Timeout").
 */
import { DomainError } from '@fleetmq/shared';

const unitMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 };
/** The syntax of the header. */
export const timeoutPattern: RegExp = /^(\d{1,8})([HMSmun])$/;
/** A timer's maximum delay, about 24 days. Longer timeouts are clamped to it. */
export const timerMsMax = 2 ** 31 - 1;

/** Returns the timeout in milliseconds, rounded up, from 0 to `timerMsMax`. Throws INVALID_REQUEST for a malformed header. */
export function parseTimeout(header: string): number {
  const match = timeoutPattern.exec(header);
  if (match === null)
    throw new DomainError('INVALID_REQUEST', `invalid grpc-timeout "${header}": expected digits and a unit`);
  const ms = Number(match[1]) * (unitMs[match[2] as string] as number);
  return Math.min(timerMsMax, Math.ceil(ms));
}

/** Formats a timeout in milliseconds as a header value, rounding up. */
export function formatTimeout(timeoutMs: number): string {
  const ms = Math.min(timerMsMax, Math.max(1, Math.ceil(timeoutMs)));
  return ms < 1e8 ? `${ms}m` : `${Math.ceil(ms / 1_000)}S`;
}
