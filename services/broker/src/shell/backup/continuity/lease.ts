/**
 * Maintains a single-node server's claim on its history (see `domain/backup/claims.ts`). The server lists the claims
 * regularly. Each listing that shows its own claim as the newest allows it to accept writes for one more lease. Its
 * successor waits for that long, so the two never accept writes at the same time. For example, with a lease of 30 s, a
 * server that is cut off from the store refuses writes within 30 s, and its successor waits 31.5 s (the lease plus 5%)
 * after writing its own claim.
 */
import type { MetadataWatch } from '@fleetmq/metadata/link';
import {
  type Clock,
  DomainError,
  isDomainError,
  type Logger,
  pause,
  type Random,
  randomId,
  SupervisedTask,
  type Timers,
} from '@fleetmq/shared';
import {
  type Claim,
  type ClaimState,
  claimId,
  claimsDirectory,
  expiredClaims,
  hasServed,
  takeoverDelayMs,
} from '../../../domain/backup/claims.ts';
import { parseHeartbeat } from '../../../domain/backup/heartbeats.ts';
import type { Archive } from '../../store/archive.ts';
import { withDeadline } from '../../store/best-effort.ts';
import type { ListOptions } from '../../store/object-store.ts';
import type { BackupCoordinator } from '../coordinator.ts';
import { borrowedBy, borrowedByPoints } from '../expiry/borrowed-logs.ts';
import { deleteBackup } from '../expiry/expiry.ts';

export interface LeaseOptions {
  readonly archive: () => Archive;
  /** The cluster's `backup.name`, which is empty if it has none. */
  readonly name: string;
  readonly watch: Pick<MetadataWatch, 'image'>;
  readonly leaseMs: number;
  readonly shutdownMs: number;
  readonly coordinator: Pick<BackupCoordinator, 'problem' | 'problemSinceMs'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

const pollMs = 500;

export class Lease {
  /** Lists the claims three times per lease, once `acquire` has succeeded. */
  readonly renewal: SupervisedTask;
  readonly #options: LeaseOptions;
  readonly #directory: string;
  readonly #replaced = new AbortController();
  #id: string | undefined;
  /**
   * The time at which the last successful listing began. It is taken from both clocks, because the monotonic clock
   * stops while the machine sleeps.
   */
  #renewedAt = { monotonicMs: 0, wallMs: 0 };
  #wasRefusing = false;

  constructor(options: LeaseOptions) {
    this.#options = options;
    this.#directory = claimsDirectory(options.name);
    const { clock, logger, leaseMs } = options;
    const signal = AbortSignal.any([options.signal, this.replaced]);
    const retryMs = Math.min(leaseMs / 3, pollMs);
    const task = {
      clock,
      logger,
      signal,
      name: 'renewing the backup lease',
      backoff: { baseMs: retryMs, maxMs: retryMs },
    };
    this.renewal = new SupervisedTask(task, () => this.#renewAndReport());
  }

  /** This signal aborts when another server has written a newer claim. */
  get replaced(): AbortSignal {
    return this.#replaced.signal;
  }

  /** The reason why the server must refuse writes, or undefined if it may accept them. */
  get problem(): string | undefined {
    const { clock, leaseMs, coordinator } = this.#options;
    if (this.replaced.aborted) return (this.replaced.reason as DomainError).message;
    // Refusing writes while the backup fails limits how many acknowledged records can be lost with the disk.
    if (coordinator.problem !== undefined && clock.monotonicMs() - coordinator.problemSinceMs >= leaseMs)
      return `writes are refused until they can be backed up (see backup.lease-ms): ${coordinator.problem}`;
    const { monotonicMs, wallMs } = this.#renewedAt;
    if (this.#id === undefined || Math.max(clock.monotonicMs() - monotonicMs, clock.wallMs() - wallMs) < leaseMs)
      return undefined;
    return `writes are refused until the backup store confirms that no other server has taken over (see backup.lease-ms): ${this.renewal.problem ?? 'it has not responded'}`;
  }

  /** Returns the history's claims, newest first. */
  async claims(signal: AbortSignal, options?: ListOptions): Promise<Claim[]> {
    return this.#options.archive().claims(this.#options.name, signal, options);
  }

  /**
   * Writes a claim that is newer than all others, waits until the previous server can no longer accept writes, and then
   * starts renewing the lease.
   */
  async acquire(signal: AbortSignal): Promise<void> {
    const { archive, leaseMs, shutdownMs, clock, timers, random, logger } = this.#options;
    const number = ((await this.claims(signal))[0]?.number ?? 0) + 1;
    const { clusterId } = archive();
    this.#id = claimId({ number, leaseMs, timeMs: Math.floor(clock.wallMs()), clusterId }, randomId(random, 4));
    await this.mark('claimed', signal);
    const claimedAtMs = clock.monotonicMs();
    for (let isFirst = true; ; isFirst = false) {
      const waitedMs = clock.monotonicMs() - claimedAtMs;
      const claims = await this.renew(signal);
      const waitMs = Math.ceil(takeoverDelayMs(claims, shutdownMs) - waitedMs);
      const previous = claims.find(hasServed);
      if (waitMs <= 0 && previous?.states.has('released') === false && previous.clusterId !== clusterId) {
        const text =
          'the previous server did not finish its last upload, so what it acknowledged after its backup time is missing';
        logger.error({ clusterId: previous.clusterId }, text);
      }
      if (waitMs <= 0) break;
      if (isFirst) logger.warn({ waitMs }, 'waiting for the previous server to stop, or for its lease to end');
      await pause(timers, Math.min(waitMs, pollMs), signal);
    }
    // After a failure, only the backoff delays the next attempt.
    this.renewal.start({ timers, delayMs: () => (this.renewal.problem === undefined ? leaseMs / 3 : 0) });
  }

  /** Lists and returns the claims. It renews the lease if this server's claim is the newest, and otherwise rejects. */
  async renew(signal: AbortSignal, options?: ListOptions): Promise<Claim[]> {
    const { clock } = this.#options;
    const startedAt = { monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() };
    const claims = await this.claims(signal, options);
    const [newest] = claims;
    if (newest !== undefined && newest.id < (this.#id ?? ''))
      this.#replaced.abort(
        new DomainError('NOT_AVAILABLE', `a newer server (cluster ${newest.clusterId}) has taken over`),
      );
    this.replaced.throwIfAborted();
    if (newest?.id !== this.#id) {
      const text = `the store has lost this server's claim. Mount its disk, or run "fleetmq backup resume" and restart the server`;
      throw new DomainError('BACKUP_STORE_FAILED', text);
    }
    this.#renewedAt = startedAt;
    return claims;
  }

  /**
   * Waits to see what becomes of the server that replaced this one. Returns false once a successor has served. Returns
   * true if the successor released its claim without serving, so that this server can take over again.
   */
  async isHandedBack(signal: AbortSignal): Promise<boolean> {
    const { timers, leaseMs } = this.#options;
    while (!signal.aborted) {
      const claims = await this.claims(signal).catch((error: unknown): Claim[] => {
        if (!isDomainError(error) && !signal.aborted) throw error;
        return [];
      });
      const newer = claims.filter(({ id }) => id < (this.#id ?? ''));
      if (newer.some(hasServed)) return false;
      if (newer[0]?.states.has('released')) return true;
      await pause(timers, leaseMs / 3, signal);
    }
    return false;
  }

  /** Records that this server's claim has reached a state. It does nothing if `acquire` has not been called. */
  async mark(state: ClaimState, signal: AbortSignal): Promise<void> {
    if (this.#id === undefined) return;
    const { store } = this.#options.archive();
    await store.put(`${this.#directory}${this.#id}.${state}`, [new TextEncoder().encode(state)], signal);
  }

  /**
   * Deletes the claims and backups of the servers that were replaced before `oldestMs`, and have written nothing since.
   */
  async expire(oldestMs: number): Promise<void> {
    const { archive, logger, signal } = this.#options;
    const { store } = archive();
    const claims = await this.claims(signal);
    if (claims[0]?.id !== this.#id) return;
    const expired = expiredClaims(claims, oldestMs);
    const kept = new Set(claims.slice(0, claims.length - expired.length).map(({ clusterId }) => clusterId));
    let lenders: ReadonlySet<string> | undefined;
    for (const { id, clusterId, states } of expired) {
      if (!kept.has(clusterId)) {
        const replaced = archive().of(clusterId);
        if (((await replaced.history(signal)).newest?.timeMs ?? 0) >= oldestMs) continue;
        // A copy of that server may be running with its backup held. It writes no points, but still needs its remote
        // logs.
        const heartbeats = await replaced.list('heartbeats', parseHeartbeat, signal);
        if (heartbeats.some(({ timeMs }) => timeMs >= oldestMs)) continue;
        lenders ??= await this.#lendersTo(kept, oldestMs);
        if (lenders.has(clusterId)) continue;
        await deleteBackup(replaced, signal);
        logger.info({ clusterId }, 'deleted the expired backup of a replaced server');
      }
      await store.delete(
        Array.from(states, (state) => `${this.#directory}${id}.${state}`),
        signal,
      );
    }
  }

  /**
   * Returns the IDs of the clusters whose objects are still borrowed. The borrower can be this server, or any restore
   * point of `clusterIds` that is needed for restores to `oldestMs` or later.
   */
  async #lendersTo(clusterIds: ReadonlySet<string>, oldestMs: number): Promise<Set<string>> {
    const { archive, watch, signal } = this.#options;
    const lenders = new Set(borrowedBy(watch.image.snapshot().partitions).map(({ clusterId }) => clusterId));
    for (const borrower of Array.from(clusterIds, (clusterId) => archive().of(clusterId))) {
      const points = (await borrower.history(signal)).kept(oldestMs, oldestMs);
      for (const { clusterId } of await borrowedByPoints(borrower, points, signal)) lenders.add(clusterId);
    }
    return lenders;
  }

  async #renewAndReport(): Promise<void> {
    const { leaseMs, timers, logger } = this.#options;
    try {
      await withDeadline(timers, leaseMs, (late) => this.renew(late, { limit: 20 }));
    } finally {
      const { problem } = this;
      if (problem !== undefined && !this.#wasRefusing)
        logger.error({ reason: problem }, 'this server has stopped accepting writes');
      if (problem === undefined && this.#wasRefusing) logger.info({}, 'this server accepts writes again');
      this.#wasRefusing = problem !== undefined;
    }
  }
}
