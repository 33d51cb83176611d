/**
 * Stops expiry while another copy of the cluster may need the remote logs, which are an only copy. It never stops the
 * backup, and makes no requests for a cluster that does not use tiered storage. See docs/internals/tiered-storage.md.
 */

import { LocationNoteSchema } from '@fleetmq/gen/broker/archive';
import { hasLevel, isTiered, tieringLevel } from '@fleetmq/metadata';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { SupervisedTask, type Supervision } from '@fleetmq/shared/internal';
import { type Heartbeat, mayBeRunning, silenceMs } from '../../domain/backup/heartbeats.ts';
import {
  afterStart,
  awaitsHeartbeat,
  hasShortenedRetention,
  type LocationNote,
} from '../../domain/backup/location-note.ts';
import { idlePeriodMs } from '../../domain/backup/round-state.ts';
import { BoundedWall } from '../../domain/bounded-wall.ts';
import { parseRemoteDirectory } from '../../domain/tiering/names.ts';
import { fromPlain, toPlain } from '../../wire/backup/numbers.ts';
import { ignoreDomainError } from '../store/best-effort.ts';
import { Heartbeats, type HeartbeatsOptions } from './heartbeats.ts';

export interface CloneGuardOptions extends HeartbeatsOptions, Pick<Supervision, 'conditions'> {
  readonly watch: MetadataWatch;
  /** See `BackupPorts`. */
  readonly location?: (() => Promise<string>) | undefined;
  readonly intervalMs: number;
  readonly retentionMs: number;
}

const reclaimAdvice =
  'Once every other copy has been discarded or has a backup.url of its own, run "fleetmq backup resume --reclaim" on the cluster that keeps this store';

/** The coordinator ticks its task after every round, even while the backup is held. */
export class CloneGuard {
  readonly task: SupervisedTask;
  readonly #options: CloneGuardOptions;
  readonly #heartbeats: Heartbeats;
  readonly #wall: BoundedWall;
  readonly #periodMs: number;
  #located: Promise<void> | undefined;
  #locationNote: LocationNote | undefined;
  /** The newest heartbeat of another copy in the last listing. */
  #rival: Heartbeat | undefined;
  /** Whether the store is known to have had remote logs, which may be those of deleted topics. */
  #hasRemoteLogs = false;
  /** Since when every listing has shown another copy. Its silence before that may be due to an outage of the store. */
  #watchedSinceMs: number | undefined;
  #dueAtMs = 0;

  constructor(options: CloneGuardOptions) {
    this.task = new SupervisedTask({ ...options, name: 'writing heartbeats to the backup store' }, () => this.#beat());
    this.#options = options;
    this.#heartbeats = new Heartbeats(options);
    this.#wall = new BoundedWall(options.clock);
    this.#periodMs = Math.ceil(Math.max(options.intervalMs, idlePeriodMs(options)));
  }

  /** Why expiry waits for an administrator, or undefined. */
  get problem(): string | undefined {
    if (this.#rival !== undefined) {
      const { timeMs, periodMs } = this.#rival;
      const evidence = periodMs === 0 ? '"fleetmq backup resume" replaced its data' : 'it last used the store';
      return `another copy of this cluster, such as a cloned VM or its original, may need them (${evidence} at ${formatTime(timeMs)}). ${reclaimAdvice}`;
    }
    const note = this.#locationNote;
    if (!this.#hasRemoteLogs || !note || !hasShortenedRetention(note, this.#wall.earliestMs())) return undefined;
    return `those of tiered topics stay until ${formatTime(note.inheritedUntilMs)}, because backup.retention-ms was lowered after a reboot or a move, so this cluster may be a copy of one that needs them. ${reclaimAdvice}`;
  }

  /** Every broker calls this when it starts, because any of them may come to coordinate. */
  locate(): Promise<void> {
    this.#located ??= this.#locate();
    return this.#located;
  }

  /** Has the next tick write a heartbeat. */
  hurry(): void {
    this.#dueAtMs = 0;
  }

  /** Whether anything may expire. */
  async allowsExpiry(): Promise<boolean> {
    return !this.#isNeeded || (await this.#list()).foreign.length === 0;
  }

  /** Whether the remote logs that the caller has just listed may expire. It writes nothing, because the store may be full. */
  async allowsRemoteExpiry(): Promise<boolean> {
    this.#hasRemoteLogs = true;
    await this.locate();
    const isWaiting = this.#locationNote !== undefined && awaitsHeartbeat(this.#locationNote, this.#wall.earliestMs());
    return (await this.#list()).foreign.length === 0 && !isWaiting && this.problem === undefined;
  }

  /** Call this before a hold is overridden. Whichever cluster wrote the newest point may have stopped before its next heartbeat. */
  async beforeOverride(): Promise<void> {
    const { archive, signal } = this.#options;
    if ((await archive().list('remote', parseRemoteDirectory, signal, { limit: 1 })).length === 0) return;
    this.#hasRemoteLogs = true;
    if ((await this.#list()).foreign.length > 0 || (await archive().history(signal)).newest === undefined) return;
    await this.#heartbeats.writeForeign();
    await this.#list();
  }

  /** Accepts an administrator's word that no other copy needs the store, unless one still writes heartbeats. */
  async reclaim(): Promise<void> {
    const { clock, logger } = this.#options;
    const { foreign } = await this.#list();
    const running = foreign
      .map((each) => ({ ...each, timeMs: Math.max(each.timeMs, this.#watchedSinceMs ?? 0) }))
      .find((each) => mayBeRunning(each, clock.wallMs()));
    if (running !== undefined) {
      const { timeMs } = running;
      throw new DomainError(
        'INVALID_REQUEST',
        `another copy of this cluster was seen in the store at ${formatTime(timeMs)}, and may still be running. If this cluster is the clone, give it a backup.url of its own. Otherwise stop the clone, and try again after ${formatTime(timeMs + silenceMs(running))}`,
      );
    }
    await this.#heartbeats.delete(foreign);
    await this.locate();
    if (this.#locationNote) await this.#note({ ...this.#locationNote, inheritedRetentionMs: 0, inheritedUntilMs: 0 });
    logger.warn({}, 'an administrator has declared that no copy of this cluster needs the store');
    await this.#list();
  }

  get #isNeeded(): boolean {
    const { image } = this.#options.watch;
    if (!this.#options.files.isSupported || !hasLevel(image.cluster.features, tieringLevel)) return false;
    return this.#hasRemoteLogs || this.#rival !== undefined || image.topics().some(({ config }) => isTiered(config));
  }

  async #beat(): Promise<void> {
    const { clock } = this.#options;
    if (clock.monotonicMs() < this.#dueAtMs || !this.#isNeeded) return;
    // Ticks are an interval apart, so waiting for the whole period would often miss one.
    this.#dueAtMs = clock.monotonicMs() + this.#periodMs - this.#options.intervalMs / 2;
    try {
      await this.#heartbeats.renew(await this.#list(), this.#periodMs);
    } catch (error) {
      this.#dueAtMs = 0;
      throw error;
    }
  }

  async #list(): ReturnType<Heartbeats['list']> {
    const listing = await this.#heartbeats.list().catch((error: unknown) => {
      this.#watchedSinceMs = undefined;
      throw error;
    });
    const wasAlone = this.#rival === undefined;
    [this.#rival] = listing.foreign;
    this.#watchedSinceMs = this.#rival && (this.#watchedSinceMs ?? this.#options.clock.wallMs());
    if (wasAlone && this.#rival !== undefined)
      this.#options.logger.error({ reason: this.problem }, 'expired backup objects are no longer deleted');
    return listing;
  }

  async #locate(): Promise<void> {
    const { files, location, retentionMs } = this.#options;
    if (location === undefined) return;
    const start = { location: await location(), retentionMs, periodMs: this.#periodMs };
    const last = await files.readLocal(LocationNoteSchema, 'location').catch(ignoreDomainError);
    await this.#note(afterStart(last ? toPlain(last) : undefined, start, this.#wall.earliestMs()));
  }

  /** A full disk must not stop the broker. The old note then only makes the next start wait again. */
  async #note(note: LocationNote): Promise<void> {
    const { files, logger } = this.#options;
    this.#locationNote = note;
    try {
      await files.writeLocal(LocationNoteSchema, 'location', fromPlain(LocationNoteSchema, note));
    } catch (error) {
      if (!isDomainError(error)) throw error;
      logger.warn({ reason: error.message }, 'could not note the location of the data directory');
    }
  }
}

/** `backup.retention-ms` has no upper limit, but a date has. */
function formatTime(timeMs: number): string {
  return new Date(Math.min(timeMs, 8.64e15)).toISOString();
}
