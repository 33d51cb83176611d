/**
 * Pauses expiry while another copy of the cluster may need the remote logs, which hold the only copy of the old records
 * of tiered topics. For example, if a VM is cloned and someone deletes a tiered topic on the clone, the original must
 * still be able to read it.
 *
 * The guard never stops the backup's rounds, and it makes no requests if the cluster does not use tiered storage.
 * services/broker/src/shell/tiering/README.md describes the rules.
 */

import { LocationNoteSchema } from '@fleetmq/gen/broker/archive';
import { isTiered } from '@fleetmq/metadata';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import { DomainError, isDomainError, SupervisedTask, type Supervision } from '@fleetmq/shared';
import { type Heartbeat, mayBeRunning, silenceMs } from '../../../domain/backup/heartbeats.ts';
import {
  afterStart,
  awaitsHeartbeat,
  hasShortenedRetention,
  type LocationNote,
} from '../../../domain/backup/location-note.ts';
import { idlePeriodMs } from '../../../domain/backup/round-state.ts';
import { BoundedWall } from '../../../domain/bounded-wall.ts';
import { parseRemoteDirectory } from '../../../domain/tiering/names.ts';
import { fromPlain, toPlain } from '../../../wire/backup/numbers.ts';
import { ignoreDomainError } from '../../store/best-effort.ts';
import { Heartbeats, type HeartbeatsOptions } from './heartbeats.ts';

export interface CloneGuardOptions extends HeartbeatsOptions, Pick<Supervision, 'conditions'> {
  readonly watch: MetadataWatch;
  /** Identifies where the data directory is (see `BackupPorts`). */
  readonly location?: (() => Promise<string>) | undefined;
  readonly intervalMs: number;
  readonly retentionMs: number;
}

const reclaimAdvice =
  'Once every other copy has been discarded or has a backup.url of its own, run "fleetmq backup resume --reclaim" on the cluster that keeps this store';

/** Only the coordinator writes heartbeats. It ticks `task` after each of its rounds, even while the backup is held. */
export class CloneGuard {
  readonly task: SupervisedTask;
  readonly #options: CloneGuardOptions;
  readonly #heartbeats: Heartbeats;
  readonly #wall: BoundedWall;
  readonly #periodMs: number;
  #located: Promise<void> | undefined;
  #locationNote: LocationNote | undefined;
  /** The newest heartbeat from another copy of the cluster in the last listing, if any. */
  #rival: Heartbeat | undefined;
  /** Whether the store is known to have had remote logs. They can belong to topics that have since been deleted. */
  #hasRemoteLogs = false;
  /**
   * When the current unbroken sequence of successful listings first showed another copy. That copy's silence counts
   * only from then on, because an earlier outage of the store may have kept it from writing heartbeats.
   */
  #watchedSinceMs: number | undefined;
  #dueAtMs = 0;

  constructor(options: CloneGuardOptions) {
    this.task = new SupervisedTask({ ...options, name: 'writing heartbeats to the backup store' }, () => this.#beat());
    this.#options = options;
    this.#heartbeats = new Heartbeats(options);
    this.#wall = new BoundedWall(options.clock);
    this.#periodMs = Math.ceil(Math.max(options.intervalMs, idlePeriodMs(options)));
  }

  /** The reason why expiry is paused until an administrator acts, or undefined if it is not. */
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

  /**
   * Saves the location of the data directory in a note on the disk. Every broker does so at its start, because it may
   * become the coordinator.
   */
  locate(): Promise<void> {
    this.#located ??= this.#locate();
    return this.#located;
  }

  /** Makes the next tick write a heartbeat, even if none is due yet. */
  hurry(): void {
    this.#dueAtMs = 0;
  }

  /** Returns whether expiry may run at all. It may not while the store has another copy's heartbeat. */
  async allowsExpiry(): Promise<boolean> {
    return !this.#isNeeded || (await this.#list()).foreign.length === 0;
  }

  /**
   * Returns whether objects of remote logs may expire. Call it after listing them. It writes nothing to the store,
   * which may be full.
   */
  async allowsRemoteExpiry(): Promise<boolean> {
    this.#hasRemoteLogs = true;
    await this.locate();
    const isWaiting = this.#locationNote !== undefined && awaitsHeartbeat(this.#locationNote, this.#wall.earliestMs());
    return (await this.#list()).foreign.length === 0 && !isWaiting && this.problem === undefined;
  }

  /**
   * Writes a heartbeat on behalf of the cluster whose backup is about to be replaced. That cluster may have stopped
   * before it wrote a heartbeat of its own, and may still need its remote logs. Call this before a hold is overridden.
   */
  async beforeOverride(): Promise<void> {
    const { archive, signal } = this.#options;
    if ((await archive().list('remote', parseRemoteDirectory, signal, { limit: 1 })).length === 0) return;
    this.#hasRemoteLogs = true;
    if ((await this.#list()).foreign.length > 0 || (await archive().history(signal)).newest === undefined) return;
    await this.#heartbeats.writeForeign();
    await this.#list();
  }

  /**
   * Deletes the heartbeats of other copies, because an administrator has declared that none of them needs the store. It
   * throws INVALID_REQUEST if one of those copies may still be running.
   */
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
    return this.#hasRemoteLogs || this.#rival !== undefined || image.topics().some(({ config }) => isTiered(config));
  }

  async #beat(): Promise<void> {
    const { clock } = this.#options;
    if (clock.monotonicMs() < this.#dueAtMs || !this.#isNeeded) return;
    // Ticks come one `backup.interval-ms` apart. The heartbeat is due half an interval early, so that it does not slip
    // to a later tick.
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

  /**
   * Stores the note, and only logs a failure, because a full disk must not stop the broker. If the old note remains,
   * the next start merely waits again.
   */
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

/** Formats a time, and caps it at the latest valid date, because `backup.retention-ms` has no upper limit. */
function formatTime(timeMs: number): string {
  return new Date(Math.min(timeMs, 8.64e15)).toISOString();
}
