/** Records clients' sends, polls and responses as a history for the checker, and counts them. */

import type { Isolation, RecordEvent, SendPart } from '@fleetmq/faults/records';
import { checkRecords, RecordRecorder } from '@fleetmq/faults/records';
import type { DomainError } from '@fleetmq/shared';
import { type SimAcks, tombstonesMs } from '../seed.ts';
import { type FleetWorld, type PartitionId, partitionName, topicName } from '../world.ts';
import type { DeletedKeys } from './deleted-keys.ts';
import type { Deletions } from './deletions.ts';

/** Observes the responses that clients receive. Must not throw. */
export interface ToldClients {
  /** The names of the partitions that have no intact copy left. */
  readonly lost: ReadonlySet<string>;
  acknowledged(place: PartitionId, offset: number, acks: SimAcks): void;
  /** A client has read the partition up to `endOffset`. */
  read(place: PartitionId, endOffset: number): void;
}

/** A batch that a consumer delivers. */
export interface ReadBatch {
  readonly partition: number;
  readonly highWatermark: number;
  readonly records: readonly ReadRecord[];
}

export interface ReadRecord {
  readonly offset: number;
  readonly value: Uint8Array | null;
  readonly headers: readonly { readonly value: Uint8Array }[];
}

/** One record, identified by `value`. */
export interface SentRecord extends PartitionId {
  readonly value: string;
  readonly key: string | null;
  readonly isTombstone: boolean;
}

/** A tombstone has no value, so its only header identifies it. */
export const tombstoneHeader = 'value';

export interface SendCall {
  ok(offset: number): void;
  failed(error: DomainError): void;
}

export interface TransactionCall {
  /** The transaction committed, with its records at these offsets. */
  ok(offsets: readonly number[]): void;
  /** `error` is undefined if the producer aborted the transaction. */
  failed(error: DomainError | undefined): void;
}

export interface ReaderKind {
  readonly topic: string;
  readonly from: 'earliest' | 'latest';
  readonly isolation: Isolation;
}

export interface PollCall {
  ok(batch: ReadBatch): void;
  failed(error: DomainError): void;
  /** The consumer was closed or has reached its end. */
  ended(): void;
}

/** A consumer's position in one partition. */
interface Position {
  readonly place: PartitionId;
  watermark: number;
  position: number;
  /** All records before this offset had been deleted when the consumer started. */
  readonly deleted: number;
}

const decoder = new TextDecoder();

export class FleetHistory {
  readonly #world: FleetWorld;
  readonly #told: ToldClients;
  readonly #deletions: Deletions;
  readonly #deletedKeys: DeletedKeys;
  readonly #events: RecordEvent[] = [];
  readonly #recorder: RecordRecorder;
  #processes = 0;

  constructor(world: FleetWorld, told: ToldClients, deletions: Deletions, deletedKeys: DeletedKeys) {
    this.#world = world;
    this.#told = told;
    this.#deletions = deletions;
    this.#deletedKeys = deletedKeys;
    this.#recorder = new RecordRecorder({
      nowMs: () => world.scheduler.time.nowMs,
      write: (event) => this.#events.push(event),
    });
  }

  /** Allocates a process number for the history. */
  nextProcess(): number {
    return ++this.#processes;
  }

  sends(process: number, record: SentRecord, acks: SimAcks): SendCall {
    const { counts, trace } = this.#world;
    const call = this.#recorder.invoke(process, 'send', { sends: partsOf([record]), acks });
    return {
      ok: (offset) => {
        counts.add(`records acknowledged: ${acks}`);
        trace.note('acknowledged', [process, record.partition, offset]);
        this.#acknowledged(record, offset, acks);
        // An offset that only the leader acknowledged is not binding: an earlier attempt may survive instead (P1).
        call.ok({ offsets: [acks === 'leader' ? null : offset] });
      },
      failed: (error) => {
        counts.add(`records ${error.outcomeUnknown ? 'of unknown outcome' : 'failed'}: ${error.code}`);
        const text = `${error.code}: ${error.message}`;
        if (error.outcomeUnknown) call.info(text);
        else call.fail(text);
      },
    };
  }

  /** Records a transaction that sends these records in order. */
  transacts(process: number, records: readonly SentRecord[]): TransactionCall {
    const { counts, trace } = this.#world;
    const call = this.#recorder.invoke(process, 'txn', { sends: partsOf(records) });
    return {
      ok: (offsets) => {
        counts.add('transactions committed');
        trace.note('committed', [process, ...offsets]);
        for (const [index, record] of records.entries()) {
          this.#acknowledged(record, offsets[index] as number, 'all');
        }
        call.ok({ offsets, polls: [] });
      },
      failed: (error) => {
        const isUnknown = error?.outcomeUnknown === true;
        const text = error === undefined ? 'ABORTED: by its producer' : `${error.code}: ${error.message}`;
        counts.add(`transactions ${isUnknown ? 'of unknown outcome' : 'aborted'}: ${text.split(':', 1)[0]}`);
        trace.note(text);
        if (isUnknown) call.info(text);
        else call.fail(text);
      },
    };
  }

  /** Adds a process that reads all partitions of a topic, from the start or the end of their logs. */
  reads({ topic, from, isolation }: ReaderKind): { readonly polls: () => PollCall } {
    const process = this.nextProcess();
    const places = Array.from({ length: this.#world.seed.partitions }, (_, partition) => ({ topic, partition }));
    const assigned = { partitions: places.map(partitionName), isolation, ...(from === 'earliest' ? { from } : {}) };
    this.#recorder.invoke(process, 'assign', assigned).ok({});
    const positions = places.map((place) => ({
      place,
      watermark: 0,
      position: 0,
      deleted: this.#deletions.answeredStart(place),
    }));
    return { polls: () => this.#poll(process, positions) };
  }

  /** All faults are over. */
  healed(): void {
    this.#recorder.healed();
  }

  /** Checks the history. `lost` has the partitions with no intact copy left. */
  judge(lost: ReadonlySet<string>): void {
    const { counts, fail } = this.#world;
    const { partitions, cleanup, tombstonesMs: stayMs } = this.#world.seed;
    const logStarts = Object.fromEntries(
      Array.from({ length: partitions }, (_, partition) => {
        const place = { topic: topicName, partition };
        return [partitionName(place), this.#deletions.allowedStart(place)];
      }),
    );
    const compacted = cleanup === 'compact' ? [topicName] : [];
    const expiredTombstones = stayMs === tombstonesMs.long ? [] : compacted;
    const report = checkRecords(this.#events, { logStarts, compacted, expiredTombstones });
    const { sent, acknowledged, failed, unknown, polled, distinct } = report.counts;
    counts.add('history: sent', sent);
    counts.add('history: acknowledged', acknowledged);
    counts.add('history: failed', failed);
    counts.add('history: unknown', unknown);
    counts.add('history: polled', polled);
    counts.add('history: distinct', distinct);
    if (report.isGood || lost.size > 0) return;
    const names = Object.entries(report.anomalies).flatMap(([name, { found }]) =>
      found > 0 ? [`${found} ${name}`] : [],
    );
    fail(
      'safety',
      'the history of records is in order',
      `${names.join(', ')}: ${JSON.stringify(report.findings.slice(0, 4))}`,
    );
  }

  #acknowledged(record: SentRecord, offset: number, acks: SimAcks): void {
    this.#told.acknowledged(record, offset, acks);
    if (record.isTombstone && acks !== 'leader') this.#deletedKeys.deleted(record, record.key ?? '', offset);
  }

  #poll(process: number, positions: readonly Position[]): PollCall {
    const { counts, trace, fail } = this.#world;
    const call = this.#recorder.invoke(process, 'poll', {});
    return {
      ok: ({ partition, highWatermark, records }) => {
        counts.add('records read', records.length);
        trace.note('read', [process, partition, records[0]?.offset ?? 0, records.length]);
        const reader = positions[partition] as Position;
        const name = partitionName(reader.place);
        if (highWatermark < reader.watermark) {
          const text = `${name}: ${highWatermark} after ${reader.watermark}`;
          fail('safety', 'a client sees no watermark go back', text);
        }
        const first = records[0]?.offset ?? reader.deleted;
        if (first < reader.deleted) {
          const text = `${name}: ${first} was read, but everything before ${reader.deleted} was deleted`;
          fail('safety', 'what was deleted does not come back', text);
        }
        reader.watermark = highWatermark;
        reader.position = Math.max(reader.position, (records.at(-1)?.offset ?? -1) + 1);
        this.#told.read(reader.place, (records.at(-1)?.offset ?? -1) + 1);
        const read = records.map((record) => [record.offset, textOf(record)] as const);
        call.ok({ polls: [{ partition: name, records: read }] });
      },
      failed: (error) => {
        // A consumer's position stays valid (P9), unless the next records were deleted or no intact copy is left.
        const isBehind = positions.some(({ place, position }) => {
          return position < this.#deletions.allowedStart(place) || this.#told.lost.has(partitionName(place));
        });
        if (error.code === 'OFFSET_OUT_OF_RANGE' && !isBehind)
          fail('safety', 'a reader keeps its position', error.message);
        call.fail(`${error.code}: ${error.message}`);
      },
      ended: () => call.ok({ polls: [] }),
    };
  }
}

/** The text that identifies a record, without its padding. */
export function textOf({ value, headers }: ReadRecord): string {
  if (value === null) return decoder.decode(headers[0]?.value);
  const text = decoder.decode(value);
  return text.slice(0, text.indexOf(' '));
}

function partsOf(records: readonly SentRecord[]): readonly SendPart[] {
  return records.map((record) => {
    const { value, key, isTombstone } = record;
    return { partition: partitionName(record), values: [value], keys: [key], tombstones: [isTombstone] };
  });
}
