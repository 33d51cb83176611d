/**
 * Proves that a broker sees the store that the coordinator writes to, even if it has nothing to upload. Otherwise a local directory, or a
 * missing `backup.url`, would go unnoticed until the first failover. It looks for the newest point too, which a copy of the store lacks.
 * An idle backup writes no points, so it costs no requests here.
 */
import { type Clock, isDomainError, type Logger, SupervisedTask } from '@fleetmq/shared';
import { parsePoint } from '../../../domain/backup/names.ts';
import type { Archive } from '../../store/archive.ts';

export interface StoreProofOptions {
  readonly localId: number;
  readonly storeName: string;
  /** Throws if the broker has no store. */
  readonly archive: () => Archive;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** What the coordinator has written. */
interface Written {
  readonly brokerId: number;
  readonly term: number;
  readonly pointRound?: number;
}

const recheckMs = 60_000;

export function otherStoreText(localId: number, storeName: string, coordinatorId: number): string {
  return `on broker ${localId}, ${storeName} is not the store that broker ${coordinatorId} writes to: all brokers need the same backup.url, and a directory must be on a shared file system`;
}

export class StoreProof {
  /** Why the latest proof has failed, if it has. */
  problem: string | undefined;
  readonly #options: StoreProofOptions;
  readonly #task: SupervisedTask;
  #written: Written | undefined;
  #proven: (Written & { readonly atMs: number }) | undefined;
  #heardAtMs: number | undefined;

  constructor(options: StoreProofOptions) {
    this.#options = options;
    this.#task = new SupervisedTask({ ...options, name: 'checking the backup store' }, (signal) => this.#prove(signal));
  }

  /** The time since a coordinator's last request or, without one, since this was first read. */
  get silenceMs(): number {
    const nowMs = this.#options.clock.monotonicMs();
    this.#heardAtMs ??= nowMs;
    return nowMs - this.#heardAtMs;
  }

  /** Call this in every round. The proof runs in the background. */
  onRound({ brokerId, term, pointRound = 0 }: Written): void {
    const { clock, localId } = this.#options;
    const proven = this.#proven;
    this.#heardAtMs = clock.monotonicMs();
    this.#written = { brokerId, term, pointRound };
    const isProven =
      proven?.term === term && (proven.pointRound === pointRound || this.#heardAtMs < proven.atMs + recheckMs);
    if (brokerId === localId) this.problem = undefined;
    else if (!isProven) this.#task.tick();
  }

  stop(): Promise<void> {
    return this.#task.stop();
  }

  async #prove(signal: AbortSignal): Promise<void> {
    const { localId, storeName, clock } = this.#options;
    const written = this.#written as Written;
    try {
      const isSame = await this.#shows(written, signal);
      this.problem = isSame ? undefined : otherStoreText(localId, storeName, written.brokerId);
      if (isSame) this.#proven = { ...written, atMs: clock.monotonicMs() };
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.problem = `broker ${localId} cannot read the backup: ${error.message}`;
    }
  }

  async #shows({ term, pointRound }: Written, signal: AbortSignal): Promise<boolean> {
    const archive = this.#options.archive();
    if (!pointRound) return await archive.showsTerm(term, signal);
    const [newest] = await archive.list('points', parsePoint, signal, { prefix: '9', limit: 1 });
    return newest !== undefined && (newest.term > term || newest.round >= pointRound);
  }
}
