/**
 * Servers with `backup.restore-on-start` use claims to agree on which of them may accept writes. All servers with the
 * same `backup.name` continue one history, and each writes a numbered claim to the store when it starts. The newest
 * claim wins. A claim is stored as one object per state that it has reached, and all of its data is in the objects'
 * names.
 *
 * Each server writes its claim before it lists the others. If servers A and B start at the same time, at least one of
 * them therefore sees the other. This requires a store whose listings show every finished write, but no conditional
 * writes.
 */

/**
 * A claim starts as `claimed`. It becomes `serving` once the server's own backup holds the whole history, `stopping`
 * when the server begins its last upload, and `released` when its successor no longer has to wait for it.
 */
export type ClaimState = 'claimed' | 'serving' | 'stopping' | 'released';

export interface Claim {
  /** The name of the claim's objects, without the suffix for the state. The ID of a newer claim sorts first. */
  readonly id: string;
  readonly number: number;
  /** The length of the lease. The server refuses writes once it has failed to list the claims for this long. */
  readonly leaseMs: number;
  readonly timeMs: number;
  readonly clusterId: string;
  readonly states: ReadonlySet<ClaimState>;
}

const numberMax = 999_999_999_999;

/** Returns the key prefix of all claims for this `backup.name`. */
export function claimsDirectory(name: string): string {
  return `claims/${name || '_'}/`;
}

/**
 * Returns a claim's ID. If two servers start at once and choose the same number, the random `nonce` decides which wins.
 */
export function claimId({ number, leaseMs, timeMs, clusterId }: Omit<Claim, 'id' | 'states'>, nonce: string): string {
  return [numberMax - number, nonce, leaseMs, timeMs, clusterId].join('-');
}

/** Parses the object names of a listing into claims, newest first. It ignores names that do not belong to a claim. */
export function parseClaims(names: readonly string[]): Claim[] {
  const claims = new Map<string, Claim>();
  for (const name of names) {
    const match = /^((\d{12})-[0-9a-f]+-(\d+)-(\d+)-([\w-]+))\.(claimed|serving|stopping|released)$/.exec(name);
    if (match === null) continue;
    const [, id = '', order, leaseMs, timeMs, clusterId = '', state] = match;
    const states = new Set(claims.get(id)?.states).add(state as ClaimState);
    const number = numberMax - Number(order);
    claims.set(id, { id, number, leaseMs: Number(leaseMs), timeMs: Number(timeMs), clusterId, states });
  }
  return [...claims.values()];
}

export function hasServed({ states }: Claim): boolean {
  return states.has('serving');
}

/**
 * Returns how long a server must wait after writing its claim, so that no earlier server still accepts writes. For
 * example, it waits 31.5 s if the previous server crashed with a lease of 30 s (plus a margin of 5%), and not at all if
 * that server released its claim.
 *
 * Only the last server that reached `serving` matters. That server has itself waited for all earlier ones, and any
 * later one will see the new claim before it starts to serve.
 */
export function takeoverDelayMs(claims: readonly Claim[], uploadMs: number): number {
  const last = claims.find(hasServed);
  if (last === undefined || last.states.has('released')) return 0;
  // The margin of 5% allows for clocks that run at different rates.
  return 1.05 * last.leaseMs + (last.states.has('stopping') ? uploadMs : 0);
}

/**
 * Returns the claims whose servers had been replaced before `oldestMs`. For example, if claim 3 was written before that
 * time and reached `serving`, the result is claims 2 and 1.
 */
export function expiredClaims(claims: readonly Claim[], oldestMs: number): Claim[] {
  const index = claims.findIndex((claim) => hasServed(claim) && claim.timeMs < oldestMs);
  return index < 0 ? [] : claims.slice(index + 1);
}
