/** Tracks the metadata version that each broker has reported, so that a request can wait until its change is in effect. */

import type { BrokerId, Timers } from '@fleetmq/shared';
import { Waiters } from '@fleetmq/shared';
import type { MetadataView } from '../../domain/view.ts';

/** Several heartbeats. A broker that takes longer is probably down, and catches up before it serves again. */
const waitMaxMs = 2_000;

export class BrokerVersions {
  readonly #view: () => MetadataView;
  readonly #timers: Timers;
  readonly #versions = new Map<BrokerId, number>();
  readonly #waiters = new Waiters();

  constructor(view: () => MetadataView, timers: Timers) {
    this.#view = view;
    this.#timers = timers;
  }

  note(brokerId: BrokerId, metadataVersion: number): void {
    this.#versions.set(brokerId, metadataVersion);
    this.#waiters.check();
  }

  /** Resolves once every broker in service has applied the current metadata, or after a short time. It never rejects. */
  async catchUp(signal: AbortSignal): Promise<void> {
    const { version } = this.#view();
    const haveAll = (): boolean =>
      this.#view()
        .brokers()
        .every(({ brokerId, state }) => state === 'fenced' || (this.#versions.get(brokerId) ?? 0) >= version);
    await this.#waiters.until(haveAll, { timers: this.#timers, timeoutMs: waitMaxMs, signal });
  }
}
