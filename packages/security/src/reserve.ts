/** Callers with scoped tokens, such as an application's visitors, stop at a limit. All others also have a reserve above it. */
import type { Rights } from './rights.ts';

export function isScoped({ restriction }: Rights): boolean {
  return restriction?.subject.scope !== undefined;
}

/** Adds `share` of the limit, except in an open cluster, which has no tokens. */
export function withReserve(limit: number, security: { readonly mode?: string | undefined }, share = 1): number {
  return security.mode === 'secured' ? limit + Math.ceil(limit * share) : limit;
}
