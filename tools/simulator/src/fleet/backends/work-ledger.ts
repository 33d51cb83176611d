/** Judges what the callers of Work observe. The queue has so many attempts that no job dies. */
import type { FleetWorld } from '../world.ts';
import type { MessageLedger } from './ledger.ts';

/** The error of every failure that a worker reports. Any other comes from an expired lease. */
export const plannedError = 'planned';

interface Place {
  readonly partition: number;
  readonly offset: number;
}

export class WorkLedger {
  /** By text, the published jobs that have not been seen to finish. */
  readonly unfinished: Map<string, Place> = new Map();
  readonly #world: FleetWorld;
  readonly #failures: Pick<MessageLedger, 'fail'>;
  readonly #isOrderly: boolean;
  /** The jobs that a worker has run, and has begun to complete. */
  readonly #succeeded = new Set<string>();
  readonly #confirmedAtMs = new Map<string, number>();

  constructor(world: FleetWorld, failures: Pick<MessageLedger, 'fail'>, isOrderly: boolean) {
    this.#world = world;
    this.#failures = failures;
    this.#isOrderly = isOrderly;
  }

  /** `calledAtMs` is when the call that has delivered the job began. */
  delivered({ text, lastError }: { readonly text: string; readonly lastError: string }, calledAtMs: number): void {
    this.#world.counts.add('work: delivered');
    if ((this.#confirmedAtMs.get(text) ?? calledAtMs) < calledAtMs)
      this.#failures.fail('a completed job runs again only if its worker was told', text);
    if (lastError !== '' && lastError !== plannedError) this.#expired(`${text}: ${lastError}`);
  }

  succeeded(text: string): void {
    this.#succeeded.add(text);
  }

  /** The call that completes the job has returned, and does not list it as lost. */
  confirmed(text: string): void {
    if (!this.#confirmedAtMs.has(text)) this.#confirmedAtMs.set(text, this.#world.scheduler.time.nowMs);
  }

  lost(ref: string): void {
    this.#world.counts.add('work: reported as lost');
    this.#expired(`${ref} is listed as lost`);
  }

  /** The queue no longer has the job as one that will run. */
  finished(text: string): void {
    this.#world.counts.add('work: finished');
    this.unfinished.delete(text);
    if (!this.#succeeded.has(text)) this.#failures.fail('a job ends only after a worker has run it successfully', text);
  }

  #expired(detail: string): void {
    if (this.#isOrderly) this.#failures.fail('retries, extensions and leaving let no lease expire', detail);
  }
}
