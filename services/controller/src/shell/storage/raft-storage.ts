/**
 * The Raft core's persistent state: the ballot (term and vote), the log and the snapshots. It serves the core's
 * `RaftStorage` from memory and makes every write durable before it counts.
 *
 * A write stores the snapshot, then the ballot, then the log. The log therefore never has an entry from a later term
 * than the ballot, and an installed snapshot is on disk before the log is reset for it. `persist` resolves only when
 * all three are durable, and dependent responses are sent after that. After one failure, all further writes are
 * rejected and the node stops.
 *
 * A new node starts from a snapshot of the initial configuration. The `format` file is written last and marks the
 * directory as complete. Overlapping calls are serialized, except that locally created snapshot files are written
 * concurrently.
 */
import {
  type ConfState,
  type Entry,
  type HardState,
  MemoryStorage,
  type RaftStorage,
  type Snapshot,
} from '@fleetmq/raft';
import {
  type Checksum,
  type Disk,
  DomainError,
  type Logger,
  type LogIndex,
  Semaphore,
  type Term,
} from '@fleetmq/shared';
import { HardStateFiles, hardStateWith } from './hard-state.ts';
import { entryRecord, RaftWal } from './raft-wal.ts';
import { SnapshotFiles } from './snapshot-files.ts';
import type { RecoveredWal, WalRecord } from './wal-format.ts';

export interface RaftStorageOptions {
  readonly disk: Disk;
  readonly folder: string;
  readonly checksum: Checksum;
  readonly logger: Logger;
  /**
   * The snapshot that a new node starts from. All initial voters get the same one, at index 1 of term 1. A joining node
   * gets an empty configuration at index 0 of term 0.
   */
  readonly first: Snapshot;
  /** The size of a log segment. Default 16 MiB. */
  readonly segmentBytes?: number;
}

/** The contents of one MsgStorageAppend. A term of 0 means that the ballot and commit index are unchanged. */
export interface StorageWrite extends HardState {
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | undefined;
}

const firstTerm = 1 as Term;
const formatText = 'fleetmq raft 1\n';

export class DiskRaftStorage implements RaftStorage {
  readonly #memory = new MemoryStorage();
  readonly #hardState: HardStateFiles;
  readonly #wal: RaftWal;
  readonly #snapshots: SnapshotFiles;
  /** Entries up to this index may be deleted from disk, because even the older retained snapshot covers them. */
  #keptFrom: LogIndex;
  #commit: LogIndex;
  /** The commit index recorded in the log on disk. */
  #notedCommit: LogIndex;
  readonly #writes = new Semaphore(1);

  private constructor(parts: {
    hardState: HardStateFiles;
    wal: RaftWal;
    snapshots: SnapshotFiles;
    snapshot: Snapshot;
    oldestSnapshot: Snapshot;
    entries: readonly Entry[];
    commit: LogIndex;
  }) {
    this.#hardState = parts.hardState;
    this.#wal = parts.wal;
    this.#snapshots = parts.snapshots;
    this.#memory.applySnapshot(parts.snapshot);
    this.#memory.append(parts.entries);
    this.#memory.setHardState(hardStateWith(parts.hardState.ballot, parts.commit));
    this.#keptFrom = parts.oldestSnapshot.index;
    this.#commit = parts.commit;
    this.#notedCommit = parts.commit;
  }

  /**
   * Recovers the directory, or creates it. Throws CORRUPT_LOG if durable data is corrupt, in which case the node must
   * not vote.
   */
  static async open(options: RaftStorageOptions): Promise<DiskRaftStorage> {
    const { disk, folder, checksum, logger } = options;
    const walOptions = {
      disk,
      folder: `${folder}/wal`,
      checksum,
      logger,
      segmentBytes: options.segmentBytes ?? 16 * 1024 * 1024,
    };
    const snapshots = new SnapshotFiles({ disk, folder: `${folder}/snapshots`, checksum, logger });
    if ((await disk.readFile(`${folder}/format`)) === undefined) {
      await refuseIfUsed(disk, folder, checksum);
      await disk.remove(`${folder}/wal`);
      await disk.remove(`${folder}/snapshots`);
      await disk.makeFolder(folder);
      await snapshots.save(options.first);
      await HardStateFiles.create(disk, folder, checksum, { term: options.first.term, vote: 0 });
      await RaftWal.create(walOptions);
      await disk.writeFileAtomic(`${folder}/format`, new TextEncoder().encode(formatText));
    }
    // A killed process may have left directory entries that are not durable yet, and recovery depends on them.
    for (const path of [folder, `${folder}/snapshots`]) await disk.syncFolder(path);
    const hardState = await HardStateFiles.open(disk, folder, checksum);
    const { wal, recovered } = await RaftWal.open(walOptions);
    const readable = await snapshots.load();
    const { snapshot, entries, isCutOff } = joinSnapshotAndLog(readable, recovered);
    // The log's entries do not continue the snapshot, so the log is reset on disk too.
    if (isCutOff) await wal.append([{ kind: 'reset', index: snapshot.index, term: snapshot.term }]);
    const lastEntry = entries[entries.length - 1];
    if (lastEntry !== undefined && lastEntry.term > hardState.ballot.term) {
      throw new DomainError(
        'CORRUPT_LOG',
        `the log has an entry from term ${lastEntry.term}, but the vote file is only at term ` +
          `${hardState.ballot.term}: the files are from different points in time, so this node must not vote ` +
          'with them',
      );
    }
    const lastIndex = lastEntry?.index ?? snapshot.index;
    const commit = Math.max(snapshot.index, Math.min(recovered.commit, lastIndex)) as LogIndex;
    const oldestSnapshot = readable[readable.length - 1] ?? snapshot;
    return new DiskRaftStorage({ hardState, wal, snapshots, snapshot, oldestSnapshot, entries, commit });
  }

  initialState(): { hardState: HardState; confState: ConfState } {
    return this.#memory.initialState();
  }

  entries(low: LogIndex, high: LogIndex, maxBytes: number): readonly Entry[] | undefined {
    return this.#memory.entries(low, high, maxBytes);
  }

  term(index: LogIndex): Term | undefined {
    return this.#memory.term(index);
  }

  lastIndex(): LogIndex {
    return this.#memory.lastIndex();
  }

  firstIndex(): LogIndex {
    return this.#memory.firstIndex();
  }

  snapshot(): Snapshot | undefined {
    return this.#memory.snapshot();
  }

  /** Returns the newest snapshot. There is always one. */
  currentSnapshot(): Snapshot {
    return this.#memory.snapshot() as Snapshot;
  }

  /**
   * Resolves once the writes are durable. They are persisted together and in order. `writes` must not be empty, and
   * only the last one may install a snapshot.
   */
  persist(writes: readonly StorageWrite[]): Promise<void> {
    return this.#writes.run(async () => {
      const snapshot = writes[writes.length - 1]?.snapshot;
      if (snapshot !== undefined) this.#keptFrom = await this.#snapshots.save(snapshot);
      const newest = writes.findLast(({ term }) => term !== 0);
      await this.#saveBallot(newest);

      const records = writes.flatMap(recordsOf);
      const commit = newest?.commit ?? this.#commit;
      // A node that finds a membership change in its log after a crash must also find that the previous change is
      // committed. Otherwise it would request votes in a configuration that is two changes old.
      if (records.length > 0 && commit > this.#notedCommit) records.push({ kind: 'commit', index: commit });
      if (records.length > 0) {
        await this.#wal.append(records);
        this.#notedCommit = commit;
      }

      for (const write of writes) {
        if (write.snapshot !== undefined) this.#memory.applySnapshot(write.snapshot);
        this.#memory.append(write.entries);
      }
      if (newest === undefined) return;
      this.#commit = commit;
      this.#memory.setHardState(hardStateWith(newest, commit));
    });
  }

  /** Resolves once the next startup is certain to know that everything up to `index` is committed. */
  noteCommit(index: LogIndex): Promise<void> {
    return this.#writes.run(async () => {
      if (index <= this.#notedCommit) return;
      await this.#wal.append([{ kind: 'commit', index }]);
      this.#notedCommit = index;
    });
  }

  /**
   * Saves the state at `index` as the newest snapshot and drops the entries that it covers. The last `entriesKept`
   * remain, so that followers that lag slightly need no snapshot. Does nothing if a newer snapshot exists.
   *
   * The file is written concurrently with the log, so appends do not wait for it. Throws DISK_FULL if it does not fit.
   */
  async saveSnapshot(snapshot: Omit<Snapshot, 'term'>, entriesKept: number): Promise<void> {
    const { index, confState, data } = snapshot;
    // The entry is applied, so its term cannot change.
    const term = this.#memory.term(index);
    if (index <= this.currentSnapshot().index || term === undefined) return;
    await this.#snapshots.requireRoom(data.length);
    const keptFrom = await this.#snapshots.save({ index, term, confState, data });
    await this.#writes.run(async () => {
      // A snapshot that arrived from the leader in the meantime has already reset the log.
      if (index <= this.currentSnapshot().index) return;
      this.#keptFrom = keptFrom;
      this.#memory.createSnapshot(index, confState, data);
      const compactTo = (index - entriesKept) as LogIndex;
      if (compactTo >= this.#memory.firstIndex()) this.#memory.compact(compactTo);
      await this.#wal.compact(Math.min(this.#keptFrom, compactTo));
    });
  }

  /** Records the commit index, so that the next startup need not learn it from a leader, and closes the files. */
  close(): Promise<void> {
    return this.#writes.run(async () => {
      try {
        if (!this.#wal.hasFailed) await this.#wal.append([{ kind: 'commit', index: this.#commit }]);
      } finally {
        await this.#wal.close();
        await this.#hardState.close();
      }
    });
  }

  async #saveBallot(newest: StorageWrite | undefined): Promise<void> {
    const { ballot } = this.#hardState;
    if (newest === undefined || (newest.term === ballot.term && newest.vote === ballot.vote)) return;
    await this.#hardState.save(newest);
  }
}

/** A snapshot resets the log, and the write's entries follow the reset. */
function recordsOf({ snapshot, entries }: StorageWrite): WalRecord[] {
  const reset: WalRecord[] =
    snapshot === undefined ? [] : [{ kind: 'reset', index: snapshot.index, term: snapshot.term }];
  return [...reset, ...entries.map(entryRecord)];
}

/**
 * Returns the newest readable snapshot and the entries after it. If the log has a different entry at the snapshot's
 * index, or ends before it, the node crashed between installing the snapshot and resetting its log. The rest of the log
 * is then not the leader's, and is discarded.
 */
function joinSnapshotAndLog(
  snapshots: readonly Snapshot[],
  recovered: RecoveredWal,
): { snapshot: Snapshot; entries: readonly Entry[]; isCutOff: boolean } {
  const snapshot = snapshots[0];
  if (snapshot === undefined) {
    throw new DomainError('CORRUPT_LOG', 'no metadata snapshot is readable: restore one, or replace the node');
  }
  const { entries, base } = recovered;
  const first = entries[0]?.index ?? base + 1;
  if (first > snapshot.index + 1) {
    throw new DomainError(
      'CORRUPT_LOG',
      `the newest readable snapshot ends at ${snapshot.index}, but the log starts at ${first}, so ` +
        'a snapshot is corrupt or missing: restore it, or replace the node',
    );
  }
  const same = entries[snapshot.index - first];
  const isOurs = snapshot.index + 1 === first || same?.term === snapshot.term;
  if (!isOurs) return { snapshot, entries: [], isCutOff: entries.length > 0 };
  return { snapshot, entries: entries.slice(snapshot.index + 1 - first), isCutOff: false };
}

/** An incomplete directory may be recreated only if this node cannot have promised anything. */
async function refuseIfUsed(disk: Disk, folder: string, checksum: Checksum): Promise<void> {
  let isBallotThere = false;
  for (const path of HardStateFiles.copyPaths(folder)) {
    if ((await disk.readFile(path)) === undefined) continue;
    isBallotThere = true;
    // These files are created atomically, so unreadable ones are corrupt and may have held a vote.
    const files = await HardStateFiles.open(disk, folder, checksum);
    const { ballot } = files;
    await files.close();
    if (ballot.term <= firstTerm && ballot.vote === 0) continue;
    throw new DomainError(
      'CORRUPT_LOG',
      `${folder}/format is missing, but this node has voted in term ${ballot.term}: restore the file`,
    );
  }
  // The log is created after the ballot, so a log without a ballot means that files were lost.
  if (isBallotThere || (await disk.list(`${folder}/wal`)).length === 0) return;
  throw new DomainError(
    'CORRUPT_LOG',
    `${folder}/format and the vote files are missing, but a log exists: restore them, or replace the node`,
  );
}
