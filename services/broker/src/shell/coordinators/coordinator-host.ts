/**
 * Runs the coordinator of one partition of an internal topic while this broker leads it in one leader epoch. The host
 * replays the partition's log once and then applies the records that it appends, since nothing else may write there.
 *
 * Invariants: decisions are applied in log order, once their records are in the log, and no response is sent before
 * everything that it depends on is committed. After an unacknowledged append the host is discarded, and the state is
 * reloaded from the log.
 */
import { barrierRecord, type CallMoment, type Decision, type StoredRecord } from '@fleetmq/coordinator';
import type { PartitionLog } from '@fleetmq/log';
import { BatchBuilder, FrameCursor, isGap, nextValidFrame, openBatch, viewRecords } from '@fleetmq/record';
import {
  assert,
  type Checksum,
  type Clock,
  DomainError,
  isDomainError,
  type Offset,
  type Semaphore,
} from '@fleetmq/shared';
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';
import { ackLevel, ackRule } from '../../domain/custom-acks.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Producer } from '../produce/producer.ts';

/** A pure state machine whose state is derived entirely from its records. */
export interface Coordinator<Record> {
  /** `offset` is that of the record in the log. */
  apply(record: Record, offset: number): void;
  /** Returns the decisions that are due because time has passed. It is called about once a second. */
  expire(moment: CallMoment): Iterable<Decision<unknown, Record>>;
}

/** Defines a kind of coordinator: its state machine and how its records are stored. */
export interface CoordinatorKind<Machine extends Coordinator<Record>, Record> {
  readonly topic: string;
  /** The name of the request field that holds the ID. */
  readonly idField: string;
  readonly create: () => Machine;
  readonly encode: (record: Record) => StoredRecord;
  /** Returns undefined for a record that changes nothing. */
  readonly decode: (stored: StoredRecord) => Record | undefined;
  /** A decision is split into batches of at most this size, or one record. Default: the topic's `max.message.bytes`. */
  readonly batchBytes?: number;
  /** Limits how many partitions read a part of their logs at a time while they are loaded. Default: all. */
  readonly replayTurns?: Semaphore;
  /**
   * The leader lease. A response that needs no record is sent only if a record appended within this many ms has been
   * committed, which proves that this broker was the leader then. Omit it if such responses are correct regardless of
   * who leads now.
   */
  readonly leaseMs?: number;
  /**
   * Does the work that must continue without any request. It is called about once a second for each coordinator on this
   * broker. If it is omitted, a coordinator is not loaded until the first request.
   */
  readonly attend?: (host: CoordinatorHost<Machine, Record>) => void;
  /** Called about once a second while this broker has coordinators, and once after the last has ended. */
  readonly onTick?: () => void;
  /**
   * Whether a restore from a backup would be the same without this record, which has not been applied yet. A barrier
   * record is always idle, and by default no other record is.
   */
  readonly isIdle?: (coordinator: Machine, record: Record) => boolean;
  /** Called after a new record was applied, which may be before it is committed. */
  readonly onApplied?: (record: Record) => void;
}

export interface HostOptions<Machine extends Coordinator<Record>, Record> {
  readonly kind: CoordinatorKind<Machine, Record>;
  readonly replica: Replica;
  readonly leaderEpoch: number;
  readonly checksum: Checksum;
  readonly producer: Pick<Producer, 'appendBatch'>;
  /** The leader's lease must run out during a pause, so it cannot use the time of `moment`. */
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly moment: () => CallMoment;
}

/** Many coordinators may replay at once, and each copies what it reads. */
const readBytesMax = (): number => scaleToMemory(1024, 128) * 1024;
/** Upper bounds on the overhead of a batch and of a record, in bytes, in addition to keys and values. */
const [batchRoom, recordRoom] = [100, 20];
/** Compaction waits for the backup, so idle records are backed up after all once they have reached this size. */
const idleBytesMax = 4 * 1_048_576;
const commitTimeoutMs = 10_000;
const committed = ackRule(ackLevel.all, 0, 1);

export class CoordinatorHost<Machine extends Coordinator<Record>, Record> {
  readonly #options: HostOptions<Machine, Record>;
  readonly #coordinator: Machine;
  /** The state reflects the log up to this offset. */
  #endOffset: number;
  /** All records from this offset on are idle. Those that were replayed do not count as idle. */
  #idleFromOffset: number;
  #idleBytes = 0;
  /** When the last committed record was appended. No other broker had taken over by then. */
  #ledAtMs = Number.NEGATIVE_INFINITY;
  #renewing: Promise<void> | undefined;
  #isOver = false;

  private constructor(options: HostOptions<Machine, Record>, coordinator: Machine, endOffset: number) {
    this.#options = options;
    this.#coordinator = coordinator;
    this.#endOffset = endOffset;
    this.#idleFromOffset = endOffset;
  }

  /**
   * Replays the whole log. Rejects with the log's errors, and reports corruption so that another replica takes over.
   */
  static async load<Machine extends Coordinator<Record>, Record>(
    options: HostOptions<Machine, Record>,
  ): Promise<CoordinatorHost<Machine, Record>> {
    const { kind, replica, checksum } = options;
    const coordinator = kind.create();
    try {
      const endOffset = await replay(replica.openLog(), checksum, kind.replayTurns, (stored, offset) => {
        const record = kind.decode(stored);
        if (record !== undefined) coordinator.apply(record, offset);
      });
      return new CoordinatorHost(options, coordinator, endOffset);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      replica.onReadFailure(error);
      throw replica.errorForReaders(error);
    }
  }

  get partition(): number {
    return this.#options.replica.partition;
  }

  get leaderEpoch(): number {
    return this.#options.leaderEpoch;
  }

  /** The offset after the last record that has been applied, which may not be committed yet. */
  get endOffset(): number {
    return this.#endOffset;
  }

  /** The current state. It may not be committed yet, so it must not be used for responses. */
  get coordinator(): Machine {
    return this.#coordinator;
  }

  /** Whether the host may still make decisions: this broker leads in the same epoch, and no append has failed. */
  get isCurrent(): boolean {
    const { replica, leaderEpoch } = this.#options;
    return !this.#isOver && replica.state.leader?.leaderEpoch === leaderEpoch;
  }

  /**
   * The number of idle records directly below the high watermark. Clients that merely wait cause such records all the
   * time, so the backup does not upload a partition for their sake.
   */
  get idleOffsets(): number {
    const { state, log } = this.#options.replica;
    if (!this.isCurrent || state.leader === undefined || log === undefined) return 0;
    // After compaction, an idle record may be the only remaining copy of the record that it repeated.
    return Math.max(0, state.leader.highWatermark - Math.max(this.#idleFromOffset, log.compactedOffset));
  }

  /** Makes the backup upload the idle records that have been written so far. */
  backUpIdleRecords(): void {
    this.#idleFromOffset = Math.max(this.#idleFromOffset, this.#options.replica.log?.endOffset ?? 0);
  }

  /**
   * Resolves with the result of `decide` once it is safe to send. Rejects with the error that `decide` threw, once that
   * is equally safe, or with the partition's error.
   */
  async call<Answer>(decide: (coordinator: Machine, moment: CallMoment) => Decision<Answer, Record>): Promise<Answer> {
    let decision: Decision<Answer, Record>;
    try {
      decision = decide(this.#coordinator, this.#options.moment());
    } catch (refusal) {
      throw await this.#confirmed(refusal);
    }
    if (decision.records.length === 0) await Promise.all([this.#untilCommitted(), this.#untilLeading()]);
    else await this.#store(decision.records);
    return decision.answer;
  }

  /**
   * Like `call`, for responses that would do harm if another broker had taken over unnoticed. Even a response that
   * needs no record is sent only after a later record has been committed.
   */
  async callForCertain<Answer>(
    decide: (coordinator: Machine, moment: CallMoment) => Decision<Answer, Record>,
  ): Promise<Answer> {
    let isNews = false;
    const answer = await this.call((coordinator, moment) => {
      const decision = decide(coordinator, moment);
      isNews = decision.records.length > 0;
      return decision;
    });
    if (!isNews) await this.read(() => undefined);
    return answer;
  }

  /** Renews the lease during its second half, so that callers rarely have to wait for it. */
  async #untilLeading(): Promise<void> {
    const { kind, clock } = this.#options;
    const { leaseMs = Number.POSITIVE_INFINITY } = kind;
    const ageMs = clock.monotonicMs() - this.#ledAtMs;
    if (leaseMs === Number.POSITIVE_INFINITY || ageMs < leaseMs / 2) return;
    this.#renewing ??= this.read(() => undefined).finally(() => {
      this.#renewing = undefined;
    });
    // A caller that does not wait for the renewal learns of its failure on the next call.
    if (ageMs < leaseMs) this.#renewing.catch(() => undefined);
    else await this.#renewing;
  }

  /**
   * Confirms the leadership and returns the error. A deposed coordinator must not reject a caller based on its stale
   * state, because its successor may know the member or the epoch.
   */
  async #confirmed(refusal: unknown): Promise<unknown> {
    const isOfState = isDomainError(refusal) && refusal.code !== 'INVALID_REQUEST';
    if (isOfState) await this.read(() => undefined);
    return refusal;
  }

  /**
   * Reads the state linearizably: a barrier record is committed before the result is returned, which proves that no
   * other coordinator had changed the state.
   */
  async read<Answer>(look: (coordinator: Machine) => Answer): Promise<Answer> {
    const answer = look(this.#coordinator);
    await this.#append([barrierRecord], true, () => undefined);
    return answer;
  }

  /**
   * Reads back the value of a record that this host has applied. Compaction keeps it while it is the latest of its key. Rejects
   * with NOT_AVAILABLE, or like `load`.
   */
  async valueAt(offset: number): Promise<Uint8Array> {
    const { replica, checksum } = this.#options;
    if (!this.isCurrent) throw this.#end('its leader has changed');
    let found: Uint8Array | undefined;
    try {
      const log = replica.openLog();
      await showRecords(log, { from: offset, upTo: log.endOffset, maxBytes: 1 }, checksum, ({ value }, at) => {
        if (at === offset && value !== undefined) found = new Uint8Array(value);
      });
    } catch (error) {
      if (!isDomainError(error)) throw error;
      replica.onReadFailure(error);
      throw replica.errorForReaders(error);
    }
    // Another leader may have written a different record there.
    if (!this.isCurrent) throw this.#end('its leader has changed');
    if (found !== undefined) return found;
    throw new DomainError('NOT_AVAILABLE', `${replica.name} no longer has offset ${offset}`, { retryAfterMs: 50 });
  }

  /** Executes the decisions that are due because time has passed. */
  expire(): Promise<void> {
    return this.callAll((coordinator, moment) => coordinator.expire(moment));
  }

  /** Executes several decisions with no other decision between them. Resolves when all of them are committed. */
  async callAll(
    decide: (coordinator: Machine, moment: CallMoment) => Iterable<Decision<unknown, Record>>,
  ): Promise<void> {
    const stored: Promise<void>[] = [];
    try {
      for (const { records } of decide(this.#coordinator, this.#options.moment())) stored.push(this.#store(records));
    } catch (refusal) {
      throw await this.#confirmed(refusal);
    }
    await Promise.all(stored);
  }

  async #store(records: readonly Record[]): Promise<void> {
    const { kind, replica } = this.#options;
    const entries = records.map((record) => ({ record, ...kind.encode(record) }));
    const bytesMax = Math.min(replica.config.maxMessageBytes, kind.batchBytes ?? Number.POSITIVE_INFINITY);
    const stored: Promise<void>[] = [];
    for (const batch of batchesOf(entries, bytesMax)) {
      const before = this.#endOffset;
      const apply = (): void => {
        for (const [index, { record }] of batch.entries()) {
          this.#coordinator.apply(record, before + index);
          kind.onApplied?.(record);
        }
      };
      const isIdle = batch.every(({ record }) => kind.isIdle?.(this.#coordinator, record) ?? false);
      stored.push(this.#append(batch, isIdle, apply));
      if (this.#endOffset !== before) continue;
      // This batch was rejected, and the later ones would do harm without it. If part of the decision is already in the
      // log, a reloaded coordinator has to deal with it.
      if (stored.length > 1) this.#end('part of a change could not be appended');
      break;
    }
    await (stored.length === 1 ? stored[0] : Promise.all(stored));
  }

  /** Resolves when the records are committed. If they were appended, `onAppended` is called before this returns. */
  async #append(records: readonly StoredRecord[], isIdle: boolean, onAppended: () => void): Promise<void> {
    const { replica, producer, checksum } = this.#options;
    const { topic, partition, config } = replica;
    const nowMs = this.#options.clock.monotonicMs();
    const builder = new BatchBuilder({ recordBytesMax: config.maxMessageBytes, initialBytes: 256 });
    for (const { key, value } of records) builder.append(key, value);
    const log = replica.openLog();
    const before = this.#endOffset;
    if (!this.isCurrent || log.endOffset !== before) throw this.#end('its leader has changed');
    const ask = {
      target: { topic, partition },
      acks: ackLevel.all,
      customAckCount: 0,
      timeoutMs: commitTimeoutMs,
      ...({ callMs: undefined, listener: 'internal', isOwn: true } as const),
    };
    const { bytes } = builder.build({}, checksum);
    const { length } = bytes;
    await new Promise<void>((resolve, reject) => {
      producer.appendBatch(ask, bytes, (outcome) => {
        if (!isDomainError(outcome)) {
          this.#ledAtMs = Math.max(this.#ledAtMs, nowMs);
          resolve();
        }
        // The append was rejected immediately, so nothing was written and the state is unchanged.
        else if (this.#endOffset === before && log.endOffset === before) reject(outcome);
        else reject(this.#end(outcome.message));
      });
      if (log.endOffset === before) return;
      this.#endOffset = log.endOffset;
      this.#countIdle(isIdle, length);
      onAppended();
    });
  }

  /** Accounts for the batch that has just been appended. */
  #countIdle(isIdle: boolean, bytes: number): void {
    this.#idleBytes += bytes;
    if (isIdle && this.#idleBytes < idleBytesMax) return;
    this.#idleFromOffset = this.#endOffset;
    this.#idleBytes = 0;
  }

  async #untilCommitted(): Promise<void> {
    const { replica, clock } = this.#options;
    if (!this.isCurrent) throw this.#end('its leader has changed');
    const deadlineMs = clock.monotonicMs() + commitTimeoutMs;
    await new Promise<void>((resolve, reject) => {
      const done = (error: DomainError | undefined): void => {
        if (error === undefined) resolve();
        else reject(this.#end(error.message));
      };
      replica.acks.wait(committed, { endOffset: this.#endOffset, deadlineMs, done });
    });
  }

  #end(reason: string): DomainError {
    this.#isOver = true;
    const text = `the coordinator of ${this.#options.replica.name} must reload its state: ${reason}`;
    return new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 50, outcomeUnknown: true });
  }
}

/** Splits the entries, in order, into batches that are as full as `bytesMax` allows. */
function batchesOf<Entry extends StoredRecord>(entries: readonly Entry[], bytesMax: number): Entry[][] {
  const batches: Entry[][] = [];
  let bytes = Number.POSITIVE_INFINITY;
  for (const entry of entries) {
    const entryBytes = entry.key.length + (entry.value?.length ?? 0) + recordRoom;
    bytes += entryBytes;
    if (bytes > bytesMax) {
      batches.push([]);
      bytes = batchRoom + entryBytes;
    }
    batches.at(-1)?.push(entry);
  }
  return batches;
}

/**
 * Passes every record of the log to `show` and returns the end offset. Throws NOT_AVAILABLE if a full disk has rolled
 * back the last records in the meantime.
 */
async function replay(
  log: PartitionLog,
  checksum: Checksum,
  turns: Semaphore | undefined,
  show: ShowRecord,
): Promise<number> {
  let from: number = log.startOffset;
  const maxBytes = readBytesMax();
  const read = (): Promise<number> => showRecords(log, { from, upTo: log.endOffset, maxBytes }, checksum, show);
  while (from < log.endOffset) {
    const nextOffset = await (turns?.run(read) ?? read());
    if (nextOffset <= from) {
      assert(log.endOffset <= from, `no batch at offset ${from}, although the log ends at ${log.endOffset}`);
      throw new DomainError('NOT_AVAILABLE', 'the coordinator log was truncated while it was being loaded');
    }
    from = nextOffset;
  }
  return from;
}

/** The record's bytes are valid only during the call. */
type ShowRecord = (record: StoredRecord, offset: number) => void;

/** Passes the records of one read to `show`, and returns the offset to read next. */
async function showRecords(
  log: PartitionLog,
  { from, upTo, maxBytes }: { readonly from: number; readonly upTo: number; readonly maxBytes: number },
  checksum: Checksum,
  show: ShowRecord,
): Promise<number> {
  const read = await log.read({ from: from as Offset, upTo: upTo as Offset, maxBytes });
  const cursor = new FrameCursor(read.bytes);
  while (nextValidFrame(cursor, checksum)) {
    if (isGap(cursor)) continue;
    for (const { key, value, offset } of viewRecords(openBatch(read.bytes.subarray(cursor.batchStart, cursor.end)))) {
      if (key !== undefined) show({ key, value }, offset);
    }
  }
  read.lease?.release();
  return read.nextOffset;
}
