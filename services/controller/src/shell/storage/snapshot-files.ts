/**
 * Stores state machine snapshots on disk. A file appears completely or not at all: it is written under a temporary
 * name, synced and renamed, and its directory is then synced (`Disk.writeFileAtomic`). The two newest snapshots are
 * kept, along with the log after the older one, so one corrupt snapshot loses nothing.
 *
 * Layout: "FMQSNAP1", the header length (4 bytes), the header, a CRC-32 of the header and data, and the data. The
 * header consists of varints: index; term; voters, learners, outgoing voters and next learners, each with a count; a number
 * that is always 0; and the data length. Numbers are little-endian. The file name is the snapshot's index in 20 digits.
 */
import type { ConfState, Snapshot } from '@fleetmq/raft';
import {
  type Checksum,
  type Disk,
  DomainError,
  type Logger,
  type LogIndex,
  type Term,
  viewOf,
  WireReader,
  WireWriter,
} from '@fleetmq/shared';

const magicBytes = new TextEncoder().encode('FMQSNAP1');
const keptSnapshots = 2;
/** The space that must remain free after this node writes a snapshot of its own. */
const spareBytes = 1024 * 1024;
const fileName = /^([0-9]{20})\.snapshot$/;

export class SnapshotFiles {
  readonly #disk: Disk;
  readonly #folder: string;
  readonly #checksum: Checksum;
  readonly #logger: Logger;

  constructor(options: { disk: Disk; folder: string; checksum: Checksum; logger: Logger }) {
    this.#disk = options.disk;
    this.#folder = options.folder;
    this.#checksum = options.checksum;
    this.#logger = options.logger;
  }

  /** Returns the readable snapshots, newest first. Corrupt ones are logged and renamed. */
  async load(): Promise<readonly Snapshot[]> {
    const snapshots: Snapshot[] = [];
    for (const index of await this.#indexes()) {
      const path = this.#path(index);
      const bytes = await this.#disk.readFile(path);
      const snapshot = bytes === undefined ? undefined : decodeSnapshot(bytes, this.#checksum);
      if (snapshot !== undefined) {
        snapshots.push(snapshot);
        continue;
      }
      this.#logger.error({ path }, 'ignoring a corrupt snapshot');
      // Unless it is renamed, it would count as one of the two snapshots that are kept.
      await this.#disk.rename(path, `${path}.damaged`);
      await this.#disk.syncFolder(this.#folder);
    }
    return snapshots;
  }

  /** Throws DISK_FULL if a snapshot of this size would use the last free space, which entries and votes need. */
  async requireRoom(dataBytes: number): Promise<void> {
    const freeBytes = await this.#disk.freeBytes();
    if (freeBytes >= dataBytes + spareBytes) return;
    throw new DomainError(
      'DISK_FULL',
      `not enough disk space for a snapshot of ${dataBytes} bytes (${freeBytes} bytes free)`,
    );
  }

  /** Resolves once the snapshot is durable, with the index from which the log must be kept. */
  async save(snapshot: Snapshot): Promise<LogIndex> {
    await this.#disk.makeFolder(this.#folder);
    await this.#disk.writeFileAtomic(this.#path(snapshot.index), encodeSnapshot(snapshot, this.#checksum));
    const indexes = await this.#indexes();
    for (const index of indexes.slice(keptSnapshots)) await this.#disk.remove(this.#path(index));
    return (indexes[Math.min(keptSnapshots, indexes.length) - 1] ?? snapshot.index) as LogIndex;
  }

  async #indexes(): Promise<readonly number[]> {
    const names = await this.#disk.list(this.#folder);
    return names
      .map((name) => fileName.exec(name)?.[1])
      .filter((digits) => digits !== undefined)
      .map(Number)
      .sort((left, right) => right - left);
  }

  #path(index: number): string {
    return `${this.#folder}/${String(index).padStart(20, '0')}.snapshot`;
  }
}

function encodeSnapshot(snapshot: Snapshot, checksum: Checksum): Uint8Array {
  const { index, term, confState, data } = snapshot;
  const head = new WireWriter(128).varint(index).varint(term);
  for (const ids of [confState.voters, confState.learners, confState.votersOutgoing, confState.learnersNext]) {
    head.varint(ids.length);
    for (const id of ids) head.varint(id);
  }
  head.varint(0).varint(data.length);
  const headBytes = head.finish();
  const crc = checksum.crc32(data, checksum.crc32(headBytes));
  return new WireWriter(headBytes.length + data.length + 16)
    .raw(magicBytes)
    .fixed32(headBytes.length)
    .raw(headBytes)
    .fixed32(crc)
    .raw(data)
    .finish();
}

/** Returns undefined if the bytes are not an intact snapshot. */
function decodeSnapshot(bytes: Uint8Array, checksum: Checksum): Snapshot | undefined {
  if (bytes.length < 16 || !magicBytes.every((byte, position) => bytes[position] === byte)) return undefined;
  const view = viewOf(bytes);
  const headLength = view.getUint32(8, true);
  const dataStart = 12 + headLength + 4;
  if (dataStart > bytes.length) return undefined;
  const headBytes = bytes.subarray(12, 12 + headLength);
  const data = bytes.subarray(dataStart);
  if (checksum.crc32(data, checksum.crc32(headBytes)) !== view.getUint32(12 + headLength, true)) return undefined;
  const reader = new WireReader(headBytes);
  const index = reader.varint() as LogIndex;
  const term = reader.varint() as Term;
  const [voters = [], learners = [], votersOutgoing = [], learnersNext = []] = [1, 2, 3, 4].map(() => readIds(reader));
  if (reader.varint() !== 0) return undefined;
  if (reader.varint() !== data.length) return undefined;
  const confState: ConfState = { voters, learners, votersOutgoing, learnersNext };
  return { index, term, confState, data: data.slice() };
}

function readIds(reader: WireReader): number[] {
  return Array.from({ length: reader.varint() }, () => reader.varint());
}
