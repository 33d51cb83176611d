/**
 * Remembers why a partition's old records could not be read, for `topic describe` and the alerts. Lost offsets are reported
 * until they have been read or deleted, because the consumer that found them has usually stopped.
 */
import type { ReadAnswer } from '@fleetmq/log';
import { UnreadableFrameError } from '@fleetmq/record';
import type { Clock, DomainError, Logger } from '@fleetmq/shared';
import type { Replica } from '../partitions/replica.ts';

/** Any other failure is reported for this long after it last happened. */
const outageMs = 60_000;

export class ReadProblems {
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** Of several losses, the one with the highest offsets is kept, since it is the last to expire. */
  readonly #losses = new WeakMap<Replica, UnreadableFrameError>();
  readonly #outages = new WeakMap<Replica, { readonly reason: string; readonly untilMs: number }>();

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = clock;
    this.#logger = logger;
  }

  of(replica: Replica): string | undefined {
    return this.#outageOf(replica) ?? this.lossOf(replica);
  }

  lossOf(replica: Replica): string | undefined {
    const loss = this.#losses.get(replica);
    const isLost = loss !== undefined && loss.resumeOffset > replica.startOffset;
    return isLost ? `${loss.message} (reported until they are read or deleted)` : undefined;
  }

  add(replica: Replica, error: DomainError): void {
    const { message: reason } = error;
    if (!(error instanceof UnreadableFrameError)) {
      if (this.#outageOf(replica) === undefined) this.#logger.warn({ reason }, 'a read from the store failed');
      this.#outages.set(replica, { reason, untilMs: this.#clock.monotonicMs() + outageMs });
      return;
    }
    this.onStoreResponse(replica);
    if (error.resumeOffset <= (this.#losses.get(replica)?.resumeOffset ?? 0)) return;
    this.#logger.error({ reason }, 'a read from the store failed');
    this.#losses.set(replica, error);
  }

  onStoreResponse(replica: Replica): void {
    this.#outages.delete(replica);
  }

  onRead(replica: Replica, { baseOffset, nextOffset }: ReadAnswer): void {
    const end = this.#losses.get(replica)?.resumeOffset ?? 0;
    if (baseOffset < end && end <= nextOffset) this.#losses.delete(replica);
  }

  #outageOf(replica: Replica): string | undefined {
    const outage = this.#outages.get(replica);
    return outage && this.#clock.monotonicMs() < outage.untilMs ? outage.reason : undefined;
  }
}
