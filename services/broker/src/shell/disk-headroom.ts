/**
 * Rejects batches before they use the last bytes of the broker's disk. Deleting data needs a little space itself, and
 * so does a controller on the same file system. Free space is measured off the write path, and estimated in between.
 *
 * Producers are stopped first. Followers can then still copy what their leaders accepted, and groups and transactions
 * can commit for longest.
 */
import { type Clock, DomainError, isDomainError, type Logger, type Shortage, shortageOf } from '@fleetmq/shared';

export interface DiskHeadroomOptions {
  readonly freeBytes: () => Promise<number>;
  /** Bytes that were admitted and are not on the disk yet. */
  readonly pendingBytes: () => number;
  readonly headroomBytes: number;
  readonly logger: Logger;
}

/**
 * The share of the headroom that each kind of write must leave free. By default, internal topics stop at 512 KiB: below
 * the 1 MiB that a controller releases when another program fills their disk, and above the 256 KiB that it needs itself.
 */
const shares = { producer: 1, follower: 1 / 2, internal: 1 / 16 };

/** Throws DISK_FULL if the journal would use the space that a controller on the same disk has released for itself. */
export function admitWriteBack(freeBytes: number, bytes: number, headroomBytes: number): void {
  if (headroomBytes === 0 || freeBytes - bytes >= headroomBytes / 4) return;
  throw new DomainError('DISK_FULL', `the broker's disk is full (${freeBytes} bytes free, and ${bytes} to write)`);
}

export class DiskHeadroom {
  readonly #options: DiskHeadroomOptions;
  /** The last measurement, less what was pending then and what has been admitted since. */
  #freeBytes = Number.POSITIVE_INFINITY;
  #admittedBytes = 0;
  #measureBelowBytes = 0;
  #measuring: Promise<void> | undefined;
  #wasFull = false;
  #refusal: { readonly atMs: number; readonly shortage: Shortage | undefined } | undefined;

  constructor(options: DiskHeadroomOptions) {
    this.#options = options;
  }

  get freeBytes(): number {
    return this.#freeBytes;
  }

  /** The free bytes while producers are rejected, and otherwise undefined. */
  get freeBytesIfFull(): number | undefined {
    return this.#freeBytes < this.#options.headroomBytes ? Math.max(0, this.#freeBytes) : undefined;
  }

  /** Notes the result of a write. A disk can refuse writes without being measured as full, for example at a quota. */
  onWrite(error: DomainError | undefined, clock: Clock): void {
    if (error === undefined) this.#refusal = undefined;
    else if (error.code === 'DISK_FULL' && this.freeBytesIfFull === undefined)
      this.#refusal = { atMs: clock.monotonicMs(), shortage: shortageOf(error) };
  }

  /** Present if the disk itself has refused a write lately, and none has succeeded since. */
  recentRefusal(clock: Clock): { readonly shortage: Shortage | undefined } | undefined {
    return this.#refusal !== undefined && clock.monotonicMs() - this.#refusal.atMs < 30_000 ? this.#refusal : undefined;
  }

  /** Accounts for a write, or throws DISK_FULL. */
  admit(writer: keyof typeof shares, bytes: number): void {
    const { headroomBytes } = this.#options;
    if (headroomBytes === 0) return;
    if (this.#freeBytes < headroomBytes * shares[writer]) {
      const text = `the broker's disk is full (${this.freeBytesIfFull} bytes free; see limits.disk-headroom-bytes)`;
      throw new DomainError('DISK_FULL', text);
    }
    this.#admittedBytes += bytes;
    this.#freeBytes -= bytes;
    // If this measurement fails, the periodic one reports the cause.
    if (this.#freeBytes < this.#measureBelowBytes) this.measure().catch(() => undefined);
  }

  /** Call this periodically. If it rejects, all writes are admitted until it succeeds again. */
  measure(): Promise<void> {
    this.#measuring ??= this.#measure().finally(() => {
      this.#measuring = undefined;
    });
    return this.#measuring;
  }

  async #measure(): Promise<void> {
    const { freeBytes, pendingBytes, headroomBytes, logger } = this.#options;
    const writtenBytes = this.#admittedBytes - pendingBytes();
    try {
      this.#freeBytes = (await freeBytes()) - (this.#admittedBytes - writtenBytes);
    } catch (error) {
      // An estimate that only ever falls would end up rejecting every write.
      this.#freeBytes = Number.POSITIVE_INFINITY;
      this.#measureBelowBytes = 0;
      throw isDomainError(error) ? error : new DomainError('STORAGE_FAILED', String(error), { cause: error });
    }
    // Other brokers may share the disk, so measurements become more frequent as it fills.
    this.#measureBelowBytes = this.#freeBytes - Math.max(this.#freeBytes - headroomBytes, headroomBytes) / 8;
    const isFull = this.freeBytesIfFull !== undefined;
    if (isFull === this.#wasFull) return;
    this.#wasFull = isFull;
    if (isFull) logger.warn({ freeBytes: this.freeBytesIfFull }, 'disk full; rejecting produce requests');
    else logger.info({ freeBytes: this.#freeBytes }, 'the disk has free space again');
  }
}
