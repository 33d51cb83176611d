/** Tracks which addresses refuse connections, and since when. If any address responds or times out, all are cleared. */
import type { DomainError } from '@fleetmq/shared';
import { authorityOf, type ControllerAddress } from './addresses.ts';

/** The system error codes for a connection that was never established. */
const errnos: ReadonlySet<unknown> = new Set(['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'EHOSTUNREACH', 'ENETUNREACH']);

export class Refusals {
  readonly #sinceMs = new Map<string, number>();

  /** Records the result of an attempt. `error` is undefined if the controller responded. */
  note(address: ControllerAddress, error: DomainError | undefined, nowMs: number): void {
    const authority = authorityOf(address);
    if (!errnos.has((error?.cause as { code?: unknown } | undefined)?.code)) this.#sinceMs.clear();
    else if (!this.#sinceMs.has(authority)) this.#sinceMs.set(authority, nowMs);
  }

  /** Returns how long all these addresses have been refusing connections, or 0 if at least one has not. */
  ageMs(addresses: readonly ControllerAddress[], nowMs: number): number {
    return Math.min(...addresses.map((address) => nowMs - (this.#sinceMs.get(authorityOf(address)) ?? nowMs)));
  }
}
