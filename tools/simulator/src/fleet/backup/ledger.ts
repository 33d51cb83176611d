/**
 * Everything that a cluster has ever committed, with the true time of each commit and deletion. `CommittedLog` keeps
 * only checksums and samples the disks, whereas a restore is judged by records that may be gone a moment later. Frames
 * are therefore read from a broker's disk as soon as its high watermark passes them.
 */
import type { Replica } from '@fleetmq/broker/sim';
import { type RemoteLog, wholeLogStart } from '@fleetmq/metadata';
import { attribute, FrameCursor, openBatch, readBatchHeader, viewRecords } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import type { TopicId } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import type { Reference } from '../../controllers/reference.ts';
import { wallStartMs } from '../../process.ts';
import type { BrokerSeat } from '../broker-seat.ts';
import { segmentsOf } from '../checks/committed.ts';
import { storedSegment } from '../checks/stored-segment.ts';
import { type FleetWorld, type PartitionId, partitionName } from '../world.ts';

export interface LedgerRecord {
  readonly offset: number;
  readonly key: Uint8Array | undefined;
  readonly value: Uint8Array | undefined;
  readonly timestampMs: number;
  /** Equal for equal records. */
  readonly content: string;
}

export interface Frame {
  readonly baseOffset: number;
  readonly endOffset: number;
  readonly size: number;
  readonly appendTimeMs: number;
  readonly producerId: bigint;
  /** For the records of a transaction: its producer ID and epoch. */
  readonly transaction: string | undefined;
  readonly marker: 'commit' | 'abort' | undefined;
  readonly records: readonly LedgerRecord[];
}

/** Times are those of a correct wall clock. */
export interface LedgerLog extends PartitionId {
  readonly topicId: string;
  readonly frames: (Frame & { readonly committedAtMs: number })[];
  /** The content of each record, by offset. */
  readonly contents: Map<number, string>;
  endOffset: number;
  /** The highest log start of any replica, whenever it rose. It is infinite once the topic has been deleted. */
  readonly starts: { readonly offset: number; readonly atMs: number }[];
}

/** A broker follows a jump of its clock at this rate (P23). */
const slewRatio = 0.05;

export class Ledger {
  /** Keyed by `topicId:partition`. */
  readonly logs: Map<string, LedgerLog> = new Map();
  readonly #world: FleetWorld;
  readonly #seats: readonly BrokerSeat[];
  readonly #reference: Reference;
  /** Each broker's turn count at the last check. */
  readonly #turns: number[] = [];
  /** The frames that restored partitions borrow, by partition name. */
  readonly #borrowed = new Map<string, readonly Frame[]>();
  #version = 0;

  constructor(world: FleetWorld, seats: readonly BrokerSeat[], reference: Reference) {
    this.#world = world;
    this.#seats = seats;
    this.#reference = reference;
  }

  get nowMs(): number {
    const { nowMs, suspendedMs } = this.#world.scheduler.time;
    return wallStartMs + suspendedMs + nowMs;
  }

  /** How far a broker's idea of the time may be from the true time by now, unless its clock is days ahead. */
  get skewMs(): number {
    const { seed, scheduler } = this.#world;
    return 1 + scheduler.time.nowMs * (seed.clockDrift + (seed.fleetFaults.includes('clock-jump') ? slewRatio : 0));
  }

  /** Returns the remote log that the controllers have committed. */
  remoteOf({ topicId, partition }: LedgerLog): RemoteLog | undefined {
    return this.#reference.image.partitions(topicId as TopicId)[partition]?.remote;
  }

  /** Has a partition that is about to be restored start with these frames, which never reach its disks. */
  borrow(partition: PartitionId, frames: readonly Frame[]): void {
    this.#borrowed.set(partitionName(partition), frames);
  }

  /** Call it after every event. `visit` receives the replicas that may have changed. */
  look(visit?: (seat: BrokerSeat, replica: Replica, log: LedgerLog) => void): void {
    for (const seat of this.#seats) {
      const { node, process } = seat.life ?? {};
      if (node === undefined || process?.turns === this.#turns[seat.id]) continue;
      this.#turns[seat.id] = process?.turns ?? 0;
      for (const replica of node.partitions.all()) {
        if (replica.log === undefined) continue;
        const log = this.#logOf(replica);
        if (replica.state.highWatermark > log.endOffset && !replica.isBusy) this.#read(seat, replica, log);
        this.#onStart(log, wholeLogStart(this.remoteOf(log), replica.log.startOffset));
        visit?.(seat, replica, log);
      }
    }
    const { image } = this.#reference;
    if (image.version === this.#version) return;
    this.#version = image.version;
    for (const log of this.logs.values()) {
      if (image.topicById(log.topicId as TopicId) === undefined) this.#onStart(log, Number.POSITIVE_INFINITY);
    }
  }

  #onStart({ starts }: LedgerLog, offset: number): void {
    if (offset > (starts.at(-1)?.offset ?? 0)) starts.push({ offset, atMs: this.nowMs });
  }

  /** A leader's segment may be corrupt, and its followers learn the high watermark only later. */
  #read(seat: BrokerSeat, replica: Replica, log: LedgerLog): void {
    const inSync: readonly number[] = replica.state.leader?.isr.committed ?? [];
    for (const each of [seat, ...this.#seats.filter(({ id }) => id !== seat.id && inSync.includes(id))])
      if (log.endOffset < replica.state.highWatermark) this.#readDisk(each, replica, log);
  }

  #readDisk({ memory }: BrokerSeat, replica: Replica, log: LedgerLog): void {
    for (const path of segmentsOf(memory, replica, log.endOffset)) {
      const cursor = new FrameCursor(storedSegment(memory, path));
      while (cursor.next() === 'frame' && cursor.trailer.endOffset <= replica.state.highWatermark) {
        if (cursor.trailer.baseOffset !== log.endOffset || !cursor.hasValidChecksum(nodeChecksum)) continue;
        this.#add(log, frameAt(cursor));
      }
    }
  }

  #add(log: LedgerLog, frame: Frame): void {
    log.frames.push({ ...frame, committedAtMs: this.nowMs });
    log.endOffset = frame.endOffset;
    for (const { offset, content } of frame.records) log.contents.set(offset, content);
  }

  #logOf({ topicId, topic, partition }: Replica): LedgerLog {
    const key = `${topicId}:${partition}`;
    let log = this.logs.get(key);
    if (log === undefined) {
      log = { topicId, topic, partition, frames: [], contents: new Map(), endOffset: 0, starts: [] };
      this.logs.set(key, log);
      for (const frame of this.#borrowed.get(partitionName(log)) ?? []) this.#add(log, frame);
    }
    return log;
  }
}

/** Returns the offset before which the log's records had been deleted at that time. */
export function startAt({ starts }: LedgerLog, timeMs: number): number {
  return starts.findLast(({ atMs }) => atMs <= timeMs)?.offset ?? 0;
}

/** Returns undefined while the frame's transaction is open. A frame outside transactions is committed. */
export function outcomeOf({ frames }: LedgerLog, { transaction, producerId, baseOffset }: Frame): Frame['marker'] {
  if (transaction === undefined) return 'commit';
  return frames.find((each) => each.baseOffset > baseOffset && each.marker && each.producerId === producerId)?.marker;
}

/** Returns the start of the first frame from `from` on whose outcome is unknown, or the log's end. */
export function stableEndOf(log: LedgerLog, from: number): number {
  return (
    log.frames.find((frame) => frame.endOffset > from && outcomeOf(log, frame) === undefined)?.baseOffset ??
    log.endOffset
  );
}

export function framesOf(bytes: Uint8Array): Frame[] {
  const frames: Frame[] = [];
  for (const cursor = new FrameCursor(bytes); cursor.next() === 'frame';) frames.push(frameAt(cursor));
  return frames;
}

function frameAt({ bytes, start, batchStart, end, trailer }: FrameCursor): Frame {
  const { baseOffset, endOffset, appendTimeMs, recordCount } = trailer;
  const { attributes, producerId, producerEpoch } = readBatchHeader(bytes, batchStart, end);
  const batch = recordCount > 0 && openBatch(new Uint8Array(bytes.subarray(batchStart, end)), { codecs: nodeCodecs });
  const records = Array.from(batch ? viewRecords(batch) : [], ({ offset, key, value, headers, timestampMs }) => {
    const [keyCrc, valueCrc] = [key, value].map((field) => field && nodeChecksum.crc32(field));
    return { offset, key, value, timestampMs, content: `${keyCrc} ${valueCrc} ${headers.length} ${timestampMs}` };
  });
  const transaction = attributes === attribute.transactional ? `${producerId}/${producerEpoch}` : undefined;
  const outcome = (attributes & attribute.aborted) === 0 ? 'commit' : 'abort';
  const marker = (attributes & attribute.control) === 0 ? undefined : outcome;
  return { baseOffset, endOffset, size: end - start, appendTimeMs, producerId, transaction, marker, records };
}
