/**
 * Divides `limits.calls-per-broker` among the calls that a gateway keeps open on its own behalf, or for end users. The shares
 * must leave capacity for ordinary calls: `call-shares.test.ts` checks their sum.
 */

const shares = {
  /** Partitions that are followed for readers of keys. */
  keyFeeds: 1 / 2,
  /** Pull's long polls, and the partitions that are followed for it. */
  pullPolls: 3 / 8,
  /** Lookups in a broker's key index. */
  keyLookups: 1 / 256,
  endUserWrites: 1 / 16,
  /** End users' lookups and cancellations of jobs. */
  endUserJobCalls: 1 / 64,
  /** The shared AwaitJobs calls for end users. */
  endUserJobWaits: 3 / 64,
} as const;

export type CallShareName = keyof typeof shares;

/** Callers with scoped tokens get only this part of a share that backends use too. */
const scopedPart = 1 / 2;

/** Returns how many calls the share has, which is at least one. */
export function callsOf(
  name: CallShareName,
  limits: { readonly 'calls-per-broker': number },
  isScoped = false,
): number {
  return Math.ceil(limits['calls-per-broker'] * shares[name] * (isScoped ? scopedPart : 1));
}

export const callShareNames = Object.keys(shares) as readonly CallShareName[];
