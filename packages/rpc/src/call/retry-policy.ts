/**
 * The retry policy of the published gRPC service config, and the pushback that a server may send to a client that uses it. A gRPC
 * library waits for a pushback instead of its own backoff, and then restarts that backoff, so a pushback must never be the shorter one.
 * Source: https://github.com/grpc/proposal/blob/master/A6-client-retries.md ("Exponential Backoff", "Pushback").
 */

export const retryPolicy = {
  maxAttempts: 5,
  initialBackoffMs: 250,
  maxBackoffMs: 4_000,
  backoffMultiplier: 2,
} as const;

/** The request header in which a gRPC library counts the earlier attempts of a call. */
export const previousAttemptsHeader = 'grpc-previous-rpc-attempts';

/** A library varies each backoff by up to this fraction. */
const jitter = 0.2;

/** Returns undefined if even the shortest backoff covers the delay, which leaves the client to its own policy. */
export function pushbackMs(retryAfterMs: number, previousAttempts: string | undefined): number | undefined {
  const { initialBackoffMs, maxBackoffMs, backoffMultiplier } = retryPolicy;
  if (retryAfterMs <= initialBackoffMs * (1 - jitter)) return undefined;
  const retries = /^\d+$/.test(previousAttempts ?? '') ? Number(previousAttempts) : 0;
  const backoffMs = Math.min(maxBackoffMs, initialBackoffMs * backoffMultiplier ** retries);
  return Math.max(retryAfterMs, backoffMs * (1 + jitter));
}
