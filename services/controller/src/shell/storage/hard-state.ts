/**
 * Stores the term and vote in two small, identical files, each with a sequence number and a checksum.
 *
 * A change is written and synced to the first file, then to the second, and only then acknowledged. A crash can
 * therefore tear at most one copy, and the newer valid copy wins. If neither is valid, the node has forgotten its vote
 * and must not vote again, so `load` fails with CORRUPT_LOG. The commit index is not stored here, because it may safely
 * lag.
 *
 * Layout (little-endian): "FMQHARD1", sequence, term and vote (8 bytes each), then a CRC-32 of all of these.
 */
import type { HardState } from '@fleetmq/raft';
import {
  type Checksum,
  type Disk,
  type DiskFile,
  DomainError,
  type LogIndex,
  type Term,
  viewOf,
} from '@fleetmq/shared';

const magic = 'FMQHARD1';
const magicBytes = new TextEncoder().encode(magic);
const copyBytes = 36;

type Ballot = Pick<HardState, 'term' | 'vote'>;

interface Copy extends Ballot {
  readonly sequence: number;
}

export class HardStateFiles {
  readonly #files: readonly DiskFile[];
  readonly #checksum: Checksum;
  #current: Copy;

  private constructor(files: readonly DiskFile[], checksum: Checksum, current: Copy) {
    this.#files = files;
    this.#checksum = checksum;
    this.#current = current;
  }

  static copyPaths(folder: string): readonly string[] {
    return [`${folder}/hard-state.0`, `${folder}/hard-state.1`];
  }

  /** Creates or overwrites both copies. */
  static async create(disk: Disk, folder: string, checksum: Checksum, ballot: Ballot): Promise<void> {
    const bytes = encodeCopy({ ...ballot, sequence: 1 }, checksum);
    for (const path of HardStateFiles.copyPaths(folder)) await disk.writeFileAtomic(path, bytes);
  }

  /** Throws CORRUPT_LOG if neither copy is valid. */
  static async open(disk: Disk, folder: string, checksum: Checksum): Promise<HardStateFiles> {
    const paths = HardStateFiles.copyPaths(folder);
    const copies: (Copy | undefined)[] = [];
    for (const path of paths) {
      const bytes = await disk.readFile(path);
      copies.push(bytes === undefined ? undefined : decodeCopy(bytes, checksum));
    }
    const good = copies.filter((copy) => copy !== undefined).sort((left, right) => right.sequence - left.sequence);
    const newest = good[0];
    if (newest === undefined) {
      throw new DomainError(
        'CORRUPT_LOG',
        `neither ${paths.join(' nor ')} has a valid checksum, so this node has lost its vote and must not ` +
          'vote again: restore one of them from a copy of this disk, or replace the node',
      );
    }
    // Make the copies equal before any other write, so that the next change can safely tear either one.
    const bytes = encodeCopy(newest, checksum);
    for (const [position, path] of paths.entries()) {
      if (copies[position]?.sequence !== newest.sequence) await disk.writeFileAtomic(path, bytes);
    }
    const files: DiskFile[] = [];
    for (const path of paths) {
      const file = await disk.open(path, 'read-write');
      files.push(file);
      // After a failed sync, a copy may be readable but not on disk, and another sync alone would not persist it.
      await file.write([bytes], 0);
      await file.sync();
    }
    return new HardStateFiles(files, checksum, newest);
  }

  get ballot(): Ballot {
    return this.#current;
  }

  /** Resolves once the ballot is durable in both copies. Calls must not overlap. */
  async save(ballot: Ballot): Promise<void> {
    const next: Copy = { term: ballot.term, vote: ballot.vote, sequence: this.#current.sequence + 1 };
    const bytes = encodeCopy(next, this.#checksum);
    for (const file of this.#files) {
      await file.write([bytes], 0);
      await file.sync();
    }
    this.#current = next;
  }

  async close(): Promise<void> {
    for (const file of this.#files) await file.close();
  }
}

/** Builds the core's HardState from the ballot and a commit index, which is stored elsewhere. */
export function hardStateWith(ballot: Ballot, commit: LogIndex): HardState {
  return { term: ballot.term, vote: ballot.vote, commit };
}

function encodeCopy(copy: Copy, checksum: Checksum): Uint8Array {
  const bytes = new Uint8Array(copyBytes);
  const view = viewOf(bytes);
  bytes.set(magicBytes);
  view.setBigUint64(8, BigInt(copy.sequence), true);
  view.setBigUint64(16, BigInt(copy.term), true);
  view.setBigUint64(24, BigInt(copy.vote), true);
  view.setUint32(32, checksum.crc32(bytes.subarray(0, 32)), true);
  return bytes;
}

function decodeCopy(bytes: Uint8Array, checksum: Checksum): Copy | undefined {
  if (bytes.length !== copyBytes || !magicBytes.every((byte, position) => bytes[position] === byte)) return undefined;
  const view = viewOf(bytes);
  if (checksum.crc32(bytes.subarray(0, 32)) !== view.getUint32(32, true)) return undefined;
  const number = (position: number): number => Number(view.getBigUint64(position, true));
  return { sequence: number(8), term: number(16) as Term, vote: number(24) };
}
