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

/** What the newest snapshot that this node has made took. */
export interface SnapshotFigures {
  readonly bytes: number;
  /** In all slices together. */
  readonly encodeMs: number;
  /** Until it was durable and the log was cut. */
  readonly writeMs: number;
}

export interface SnapshotMakerOptions {
  readonly storage: Pick<DiskRaftStorage, 'currentSnapshot' | 'saveSnapshot'>;
  readonly stateMachine: StateMachine;
  /** As of the state machine's last entry. */
  readonly confState: () => ConfState;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** One is made every so many entries. */
  readonly snapshotEntries: number;
  /** Carries out what a timer has to do; what that throws is fatal. */
  readonly guard: (work: () => void) => void;
}

const retryMs = 1_000;
/** Of commands behind the newest snapshot, or as many as that has, if it is larger: then one is made before its time. */
const logBytesMax = 64 * 1024 * 1024;
/** Topics and partitions that are encoded in one go: some milliseconds. */
const sliceItems = 2_000;
/** Between two slices. */
const slicePauseMs = 1;
/** Metadata that change faster than they are encoded: after so many items for each one that there is, the rest waits no more. */
const slicedRounds = 2;

export class SnapshotMaker {
  readonly #options: SnapshotMakerOptions;
  /** The quorum has changed since the last one. */
  #isDue = false;
  /** Of the commands that were applied since the last one was begun. */
  #logBytes = 0;
  #saving: Promise<void> | undefined;
  /** Until it is time to try again. */
  #retry: Timer | undefined;
  #last: SnapshotFigures | undefined;
  /** While a snapshot is being prepared. */
  #preparing: { items: number; encodeMs: number; timer: Timer | undefined } | undefined;
  #isStopped = false;

  constructor(options: SnapshotMakerOptions) {
    this.#options = options;
  }

  /** Undefined until this process has made one. */
  get last(): SnapshotFigures | undefined {
    return this.#last;
  }

  /** While one is being written. Never rejects. */
  get saving(): Promise<void> | undefined {
    return this.#saving;
  }

  /** The quorum has changed: the next `tick` makes one, however few entries there are. */
  becomeDue(): void {
    this.#isDue = true;
  }

  /** These are applied, or in a snapshot that came from the leader. */
  noteApplied(entries: readonly Entry[]): void {
    this.#logBytes += payloadSize(entries);
  }

  /** Begins one if it is time for it, or goes on with the one that is being prepared. */
  tick(): void {
    const { storage, stateMachine, snapshotEntries } = this.#options;
    if (this.#saving !== undefined || this.#retry !== undefined) return;
    const missing = stateMachine.appliedIndex - storage.currentSnapshot().index;
    if (missing < (this.#isDue || this.#isLong() ? 1 : snapshotEntries)) {
      // Also when one that came from the leader has made it superfluous.
      this.#preparing = undefined;
      return;
    }
    if (this.#prepare()) this.#save();
  }

  /** Its timers end; a snapshot that is being written is finished. */
  stop(): void {
    this.#isStopped = true;
    this.#retry?.cancel();
    this.#preparing?.timer?.cancel();
  }

  #isLong(): boolean {
    return this.#logBytes >= Math.max(logBytesMax, this.#options.storage.currentSnapshot().data.length);
  }

  /** One slice of the work; false while there is more, which a timer goes on with. */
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
    // Half of it stays in the log, for followers that are a little behind.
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
        logger.info({ index, ...this.#last }, 'snapshot created');
      },
      // If the log itself was hit, the next append says so.
      (error: unknown) => {
        logger.error({ error, index }, 'could not create a snapshot');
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
