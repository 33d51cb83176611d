/**
 * Checks that a process never holds two suspects at once, whichever queues they are from. It holds a suspect from the response that
 * leases it until it sends the last report, an extension is refused, or the lease may have run out.
 */
import { suspectExpirations } from '@fleetmq/shared';
import type { FleetWorld } from '../world.ts';
import type { JobLedger, TrackedLease } from './ledger.ts';

export class HeldSuspects {
  readonly #world: FleetWorld;
  #newest: TrackedLease | undefined;

  constructor(world: FleetWorld) {
    this.#world = world;
  }

  /** Call this once the ledger knows for how long the lease is held. */
  onLeased(lease: TrackedLease, ledger: JobLedger): void {
    if (lease.expiredLeases < suspectExpirations || !this.#isHeld(lease)) return;
    this.#world.counts.add('jobs: suspects leased');
    const other = this.#newest;
    if (other !== undefined && this.#isHeld(other))
      ledger.fail('a process holds one suspect at a time', lease.job, `it still holds ${other.job.name}`);
    this.#newest = lease;
  }

  /** Call this before the ledger extends the lease. A worker abandons a job whose lease runs out, even if a late response extends it. */
  onExtensionResponse(lease: TrackedLease, isRefused: boolean): void {
    if (lease === this.#newest && (isRefused || !this.#isHeld(lease))) this.#newest = undefined;
  }

  #isHeld({ settlement, heldUntilMs }: TrackedLease): boolean {
    return settlement === undefined && heldUntilMs > this.#world.scheduler.time.nowMs;
  }
}
