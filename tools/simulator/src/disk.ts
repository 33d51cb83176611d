/**
 * A simulated node's disk. It wraps `MemoryDisk`, which tracks written and durable data separately in 512-byte sectors,
 * and names separately from contents. This file adds time, faults and a process that can die at any point.
 *
 * Reads and writes take effect immediately, as if on the page cache. A sync takes virtual time and takes effect at its
 * end, so a crash in between loses or tears its data. A dead process gets no results and changes nothing. Faults are
 * set from outside: slow syncs, failing writes and syncs, a full disk and, for mutants, a disk that lies about some
 * syncs.
 */
import { MemoryDisk } from '@fleetmq/log/testing';
import {
  type Disk,
  type DiskFile,
  DomainError,
  type FileStatus,
  type Finding,
  type OpenMode,
  type OpenOptions,
  type Random,
  type Subject,
  shortageFinding,
  shortages,
} from '@fleetmq/shared';
import type { SimProcess } from './process.ts';

/** A disk's fault settings. Each node has one such object, which survives crashes. */
export interface DiskState {
  /** A sync's minimum duration, and the maximum random addition to it. */
  syncMs: number;
  syncSpreadMs: number;
  /** The probability that a write or sync fails. */
  failureRate: number;
  /** The probability that a read fails. The failure has no other effect. */
  readFailureRate: number;
  /** The probability that an open fails with EMFILE. Files that are already open keep working. */
  refusedOpenRate: number;
  /** The number of opens that have failed with EMFILE. */
  refusedOpens: number;
  /** Whether files can be opened for durable writes, each of which takes as long as a sync. */
  hasDurableWrites: boolean;
  /** Whether the disk has `stat`, without which a node does not guard its files. */
  hasStat: boolean;
  /** The free space that is reported and available to writes that extend a file. Infinity means no limit. */
  freeBytes: number;
  /** `inodes` refuses new files and directories, and `readOnly` every change. */
  shortage: 'inodes' | 'readOnly' | undefined;
  /** Returns where a misdirected write lands, as a fraction of the file's length, or undefined for a normal write. */
  misdirects: ((path: string) => number | undefined) | undefined;
  /** The next write to this path does not fail, and is durable at once. */
  mustKeep: string | undefined;
  /** For mutants: syncs of these paths report success but do nothing. */
  liesAbout: ((path: string) => boolean) | undefined;
}

export function healthyDisk(): DiskState {
  return {
    syncMs: 0.5,
    syncSpreadMs: 2,
    failureRate: 0,
    readFailureRate: 0,
    refusedOpenRate: 0,
    refusedOpens: 0,
    hasDurableWrites: false,
    hasStat: false,
    freeBytes: Number.POSITIVE_INFINITY,
    shortage: undefined,
    misdirects: undefined,
    mustKeep: undefined,
    liesAbout: undefined,
  };
}

/** Clears the disk's faults, but keeps its capabilities and mutants. */
export function repairDisk(disk: DiskState): void {
  const { liesAbout, hasDurableWrites, hasStat, refusedOpens } = disk;
  Object.assign(disk, healthyDisk(), { liesAbout, hasDurableWrites, hasStat, refusedOpens });
}

/** What a real process finds when it measures its file system. */
export function shortageFindings(node: Subject, { shortage }: DiskState): Finding[] {
  return shortage === undefined ? [] : [shortageFinding(node, shortages[shortage])];
}

const pieceBytes = 512;
const rootStatus: FileStatus = { device: '', inode: 'root', size: 0, stamp: 'root' };

/** How long an open waits for another file to be closed before it fails, as with a real disk. */
const openWaitMs = 500;

export type CrashKind = 'kill' | 'power-loss';

export interface DiskCounters {
  syncs: number;
  failures: number;
  full: number;
}

export interface SimDiskOptions {
  readonly memory: MemoryDisk;
  readonly process: SimProcess;
  readonly state: DiskState;
  readonly random: Random;
  readonly counters: DiskCounters;
}

export class SimDisk implements Disk {
  declare readonly stat?: NonNullable<Disk['stat']>;
  readonly #options: SimDiskOptions;

  constructor(options: SimDiskOptions) {
    this.#options = options;
    if (options.state.hasStat) this.stat = (path) => this.#stat(path);
  }

  async open(path: string, mode: OpenMode, { durableWrites = false }: OpenOptions = {}): Promise<DiskFile> {
    const { memory, state } = this.#options;
    await (this.#refusal() ?? this.#enter());
    if (mode !== 'read') this.#admitChange(mode === 'create' ? path : undefined);
    const file = await memory.open(path, mode);
    const writesAreDurable = durableWrites && state.hasDurableWrites;
    return {
      path,
      writesAreDurable,
      write: async (buffers, position) => {
        const isInPlace = state.freeBytes <= 0 && position + byteLengthOf(buffers) <= (await file.size());
        const kind = isInPlace ? 'write in place' : 'write';
        await this.#enter(state.mustKeep === path ? undefined : kind);
        this.#admitChange();
        await this.#write(file, buffers, position);
        if (writesAreDurable) await this.#sync(path, () => file.sync());
      },
      read: async (position, length) => {
        await this.#enter('read');
        return file.read(position, length);
      },
      sync: () => this.#sync(path, () => file.sync()),
      truncate: async (size) => {
        await this.#enter();
        this.#admitChange();
        await file.truncate(size);
      },
      size: () => file.size(),
      stat: () => file.stat(),
      close: () => file.close(),
    };
  }

  async list(folder: string): Promise<readonly string[]> {
    await (this.#refusal() ?? this.#enter());
    return this.#options.memory.list(folder);
  }

  async readFile(path: string): Promise<Uint8Array | undefined> {
    await (this.#refusal() ?? this.#enter('read'));
    return this.#options.memory.readFile(path);
  }

  async writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
    const temporary = `${path}~`;
    const file = await this.open(temporary, 'create');
    await file.truncate(0);
    await file.write([bytes], 0);
    await file.sync();
    await file.close();
    await this.rename(temporary, path);
    // The real disk opens the directory before it changes anything, so this step cannot hit the open file limit.
    await this.#syncFolder(path.includes('/') ? path.slice(0, path.lastIndexOf('/')) : '');
  }

  async makeFolder(path: string): Promise<void> {
    await this.#enter();
    this.#admitChange(path);
    await this.#options.memory.makeFolder(path);
  }

  async rename(source: string, target: string): Promise<void> {
    await this.#enter();
    this.#admitChange();
    await this.#options.memory.rename(source, target);
  }

  async remove(path: string): Promise<void> {
    const { memory } = this.#options;
    const isFolder = memory.paths().some((each) => each.startsWith(`${path}/`));
    await ((isFolder ? this.#refusal() : undefined) ?? this.#enter());
    this.#admitChange();
    await memory.remove(path);
  }

  syncFolder(path: string): Promise<void> {
    return this.#refusal() ?? this.#syncFolder(path);
  }

  #syncFolder(path: string): Promise<void> {
    return this.#sync(path, () => this.#options.memory.syncFolder(path));
  }

  async freeBytes(): Promise<number> {
    await this.#enter();
    return this.#options.state.freeBytes;
  }

  async #stat(path: string): Promise<FileStatus | undefined> {
    await this.#enter();
    return path === '' ? rootStatus : this.#options.memory.statusOf(path);
  }

  async #write(file: DiskFile, buffers: readonly Uint8Array[], position: number): Promise<void> {
    const { state } = this.#options;
    const elsewhere = state.misdirects?.(file.path);
    const isKept = state.mustKeep === file.path;
    const at = elsewhere === undefined ? position : Math.floor(elsewhere * ((await file.size()) + pieceBytes));
    await file.write(buffers, at);
    if (!isKept) return;
    state.mustKeep = undefined;
    await file.sync();
  }

  /** Rejects an open with LIMIT_EXCEEDED before anything changes, or returns undefined to allow it. */
  #refusal(): Promise<never> | undefined {
    const { process, state, random } = this.#options;
    if (state.refusedOpenRate === 0 || random.next() >= state.refusedOpenRate) return undefined;
    return new Promise((_, reject) => {
      const cause = Object.assign(new Error('EMFILE: too many open files'), { code: 'EMFILE' });
      const refuse = () => reject(new DomainError('LIMIT_EXCEEDED', 'cannot open a simulated file', { cause }));
      if (!process.isAlive) return;
      state.refusedOpens++;
      process.after(openWaitMs, refuse);
    });
  }

  /** Throws if a shortage prevents a change. `createdPath` is a file or directory that the change creates if it is missing. */
  #admitChange(createdPath?: string): void {
    const { memory, state } = this.#options;
    if (state.shortage === 'readOnly') throw new DomainError('STORAGE_FAILED', 'the simulated disk is read-only');
    if (state.shortage !== 'inodes' || createdPath === undefined) return;
    const exists = memory.paths().some((each) => each === createdPath || each.startsWith(`${createdPath}/`));
    if (!exists) throw new DomainError('DISK_FULL', 'the simulated disk has no inodes left');
  }

  /** Never resolves in a dead process. */
  #enter(kind?: 'read' | 'write' | 'write in place' | 'sync'): Promise<void> | undefined {
    const { process, state, random, counters } = this.#options;
    if (!process.isAlive) return new Promise(() => undefined);
    if (kind === undefined) return undefined;
    if (kind === 'write' && state.freeBytes <= 0) {
      counters.full++;
      throw new DomainError('DISK_FULL', 'the simulated disk is full');
    }
    const failureRate = kind === 'read' ? state.readFailureRate : state.failureRate;
    if (failureRate > 0 && random.next() < failureRate) {
      counters.failures++;
      throw new DomainError('STORAGE_FAILED', `a simulated ${kind} failed`);
    }
    return undefined;
  }

  async #sync(path: string, work: () => Promise<void>): Promise<void> {
    const { memory, process, state, random, counters } = this.#options;
    await new Promise<void>((resolve) => {
      if (process.isAlive) process.after(state.syncMs + random.next() * state.syncSpreadMs, resolve);
    });
    try {
      await this.#enter('sync');
    } catch (error) {
      // As on Linux, the unsynced data is now marked clean, and a power loss will discard it.
      memory.giveUpUnsynced(path);
      throw error;
    }
    counters.syncs++;
    if (state.liesAbout?.(path) !== true) await work();
  }
}

function byteLengthOf(buffers: readonly Uint8Array[]): number {
  return buffers.reduce((total, { length }) => total + length, 0);
}

/** The disk that the next process sees. Each unsynced sector survives a power loss with probability `kept`. */
export function diskAfterCrash(memory: MemoryDisk, kind: CrashKind, random: Random, kept: number): MemoryDisk {
  if (kind === 'kill') return memory.afterKill();
  return memory.afterPowerLoss(() => random.next() < kept);
}

export function emptyDisk(): MemoryDisk {
  return new MemoryDisk();
}
