/** Helpers for Raft storage tests, which open it on an in-memory disk, build writes and describe its contents. */
import { type Entry, emptyConfState, type Snapshot } from '@fleetmq/raft';
import { type LogIndex, silentLogger, type Term, tableChecksum } from '@fleetmq/shared';
import { DiskRaftStorage, type StorageWrite } from '../shell/storage/raft-storage.ts';
import type { MemoryDisk } from './memory-disk.ts';

export const confState = { ...emptyConfState, voters: [1, 2, 3] };

export function openStorage(disk: MemoryDisk, segmentBytes = 256): Promise<DiskRaftStorage> {
  const first = { index: 1 as LogIndex, term: 1 as Term, confState, data: new Uint8Array(0) };
  return DiskRaftStorage.open({
    disk,
    folder: 'raft',
    checksum: tableChecksum,
    logger: silentLogger,
    first,
    segmentBytes,
  });
}

export function entry(index: number, term: number, size = 20): Entry {
  const data = new Uint8Array(size).fill(index * 7 + term);
  return { index: index as LogIndex, term: term as Term, type: 'EntryNormal', data };
}

interface WriteFields {
  readonly term?: number;
  readonly vote?: number;
  readonly commit?: number;
  readonly entries?: readonly Entry[];
  readonly snapshot?: Snapshot;
}

export function write(fields: WriteFields): readonly StorageWrite[] {
  return [{ term: 0, vote: 0, commit: 0, entries: [], snapshot: undefined, ...fields } as StorageWrite];
}

export function snapshotAt(index: number, term: number): Snapshot {
  return {
    index: index as LogIndex,
    term: term as Term,
    confState,
    data: new Uint8Array(50).fill(index),
  };
}

/** Describes everything that the storage promises to keep, as text that tests can compare. */
export function contentOf(storage: DiskRaftStorage): string {
  const snapshot = storage.currentSnapshot();
  const entries: string[] = [];
  for (let index = snapshot.index + 1; index <= storage.lastIndex(); index++) {
    entries.push(`${index}/${storage.term(index as LogIndex)}`);
  }
  const { term, vote } = storage.initialState().hardState;
  return `${term}:${vote} snapshot ${snapshot.index}/${snapshot.term} ${entries.join(' ')}`;
}
