/**
 * Creates the snapshots that replace the start of the log. One is taken after a set number of entries or bytes, and
 * soon after each configuration change, because a new member must start from a snapshot that includes it.
 *
 * Snapshots are built one at a time, in slices, so that they block nothing else. A failure does not stop the node,
 * because the log still has the entries; the snapshot is retried a second later.
 */
import { type ConfState, type Entry, payloadSize } from '@fleetmq/raft';
import type { Clock, Logger, Timer, Timers } from '@fleetmq/shared';
import type { StateMachine } from '../metadata/state-machine.ts';
import type { DiskRaftStorage } from '../storage/raft-storage.ts';

/** The size and cost of the latest snapshot that this node created. */
export interface SnapshotFigures {
  readonly bytes: number;
  /** The total over all slices. */
  readonly encodeMs: number;
  /** The time until the snapshot was durable and the log was compacted. */
  readonly writeMs: number;
}

export interface SnapshotMakerOptions {
  readonly storage: Pick<DiskRaftStorage, 'currentSnapshot' | 'saveSnapshot'>;
  readonly stateMachine: StateMachine;
  /** The configuration at the state machine's last applied entry. */
  readonly confState: () => ConfState;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** The number of entries between snapshots. */
  readonly snapshotEntries: number;
  /** Runs a timer's work, and treats anything that it throws as fatal. */
  readonly guard: (work: () => void) => void;
}

const retryMs = 1_000;
/**
 * A snapshot is taken early once the commands after the latest one reach this size, or that snapshot's size if it is
 * larger.
 */
const logBytesMax = 64 * 1024 * 1024;
/** The number of topics and partitions encoded per slice, which takes a few milliseconds. */
const sliceItems = 2_000;
const slicePauseMs = 1;
/**
 * Metadata may change faster than it is encoded. After this many times its item count has been encoded in slices, the
 * rest is encoded at once.
 */
const slicedRounds = 2;

export class SnapshotMaker {
  /** Why the last snapshot could not be saved, if it could not. */
  failure: Error | undefined;
  readonly #options: SnapshotMakerOptions;
  /** Set when the membership has changed since the last snapshot. */
  #isDue = false;
  /** The size of the commands applied since the last snapshot was started. */
  #logBytes = 0;
  #saving: Promise<void> | undefined;
  /** Set during the pause before a retry. */
  #retry: Timer | undefined;
  #last: SnapshotFigures | undefined;
  /** Set while a snapshot is being prepared. */
  #preparing: { items: number; encodeMs: number; timer: Timer | undefined } | undefined;
  #isStopped = false;

  constructor(options: SnapshotMakerOptions) {
    this.#options = options;
  }

  /** Undefined until this process has created a snapshot. */
  get last(): SnapshotFigures | undefined {
    return this.#last;
  }

  /** The snapshot write in flight, if any. Never rejects. */
  get saving(): Promise<void> | undefined {
    return this.#saving;
  }

  /** Makes the next `tick` take a snapshot, however few entries there are. Call this when the membership changes. */
  becomeDue(): void {
    this.#isDue = true;
  }

  /** Counts entries that were applied, or that a snapshot from the leader covers. */
  noteApplied(entries: readonly Entry[]): void {
    this.#logBytes += payloadSize(entries);
  }

  /** Starts a snapshot if one is due, or continues the one being prepared. */
  tick(): void {
    const { storage, stateMachine, snapshotEntries } = this.#options;
    if (this.#saving !== undefined || this.#retry !== undefined) return;
    const missing = stateMachine.appliedIndex - storage.currentSnapshot().index;
    if (missing < (this.#isDue || this.#isLong() ? 1 : snapshotEntries)) {
      // This also abandons a snapshot in preparation that one from the leader has made unnecessary.
      this.#preparing = undefined;
      return;
    }
    if (this.#prepare()) this.#save();
  }

  /** Cancels the timers. A snapshot that is already being written still completes. */
  stop(): void {
    this.#isStopped = true;
    this.#retry?.cancel();
    this.#preparing?.timer?.cancel();
  }

  #isLong(): boolean {
    return this.#logBytes >= Math.max(logBytesMax, this.#options.storage.currentSnapshot().data.length);
  }

  /** Encodes one slice. Returns false if more remain, in which case a timer continues the work. */
  #prepare(): boolean {
    const { stateMachine, clock, timers, guard } = this.#options;
    this.#preparing ??= { items: 0, encodeMs: 0, timer: undefined };
    const preparing = this.#preparing;
    if (preparing.timer !== undefined) return false;
    const { topicCount, partitionCount } = stateMachine.view;
    if (preparing.items > slicedRounds * (topicCount + partitionCount)) return true;
    const startMs = clock.monotonicMs();
    const items = stateMachine.pages.prepare(sliceItems);
    preparing.items += items;
    preparing.encodeMs += clock.monotonicMs() - startMs;
    if (items < sliceItems) return true;
    preparing.timer = timers.after(slicePauseMs, () => {
      preparing.timer = undefined;
      if (!this.#isStopped) guard(() => this.tick());
    });
    return false;
  }

  #save(): void {
    const { storage, stateMachine, confState, snapshotEntries, logger, clock } = this.#options;
    const wasDue = this.#isDue;
    this.#isDue = false;
    const index = stateMachine.appliedIndex;
    // Half of these entries stay in the log, for followers that lag slightly.
    const replaced = this.#isLong()
      ? Math.min(snapshotEntries, index - storage.currentSnapshot().index)
      : snapshotEntries;
    const logBytes = this.#logBytes;
    this.#logBytes = 0;
    const startMs = clock.monotonicMs();
    const snapshot = { index, confState: confState(), data: stateMachine.snapshotBytes() };
    const encodedMs = clock.monotonicMs();
    const encodeMs = encodedMs - startMs + (this.#preparing?.encodeMs ?? 0);
    this.#preparing = undefined;
    const saving = storage.saveSnapshot(snapshot, Math.floor(replaced / 2)).then(
      () => {
        const writeMs = clock.monotonicMs() - encodedMs;
        this.#last = { bytes: snapshot.data.length, encodeMs, writeMs };
        this.failure = undefined;
        logger.info({ index, ...this.#last }, 'snapshot created');
      },
      // If the failure affected the log too, the next append reports it.
      (error: unknown) => {
        logger.error({ error, index }, 'could not create a snapshot');
        this.failure = error as Error;
        this.#logBytes += logBytes;
        this.#retryLater(wasDue);
      },
    );
    this.#saving = saving.finally(() => {
      this.#saving = undefined;
    });
  }

  #retryLater(wasDue: boolean): void {
    if (this.#isStopped) return;
    this.#retry = this.#options.timers.after(retryMs, () => {
      this.#retry = undefined;
      if (wasDue) this.becomeDue();
    });
  }
}
