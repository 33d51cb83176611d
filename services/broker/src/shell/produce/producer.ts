/**
 * Handles one produced batch: finds the partition, validates the request, appends the batch and waits for
 * acknowledgments. Before the append, a batch may wait for verification, for a transaction's coordinator or for a
 * comparison with an earlier batch, and any refusal means that nothing was written. After the append, an error claims only what is certain: the write was rolled
 * back, too few replicas are in sync, or the outcome is unknown (P5).
 *
 * The outcome goes to a callback instead of a promise. It is reported exactly once, possibly before the method returns.
 */

import type { AppendOutcome, LeaderStamp, PartitionLog } from '@fleetmq/log';
import {
  type BatchLimits,
  type EndOfTransaction,
  storedInflationLimits,
  type ValidatedBatch,
  validateProduced,
} from '@fleetmq/record';
import { asTransactional, type Erasure, erasureBatch } from '@fleetmq/record/internal';
import {
  type Checksum,
  type Clock,
  DomainError,
  type ErrorName,
  isDomainError,
  type LeaderEpoch,
  type Lease,
} from '@fleetmq/shared';
import {
  LimitExceeded,
  type MemoryShare,
  memoryBudgetLimit,
  memoryBudgetText,
  shortageOf,
} from '@fleetmq/shared/internal';
import { BoundedWall, type WallReading } from '../../domain/bounded-wall.ts';
import { type AckRule, ackLevel, ackLevelOf, ackRule } from '../../domain/custom-acks.ts';
import type { LeaderState } from '../../domain/leader.ts';
import {
  ackTimeoutMs,
  assertPartOfTransaction,
  assertTimestamp,
  buildLooseBatch,
  type ProduceBounds,
  type TimestampBounds,
  type UncheckedBatch,
} from '../../domain/produce.ts';
import { RecordTimes } from '../../domain/record-times.ts';
import { assertChangeable } from '../../domain/topics.ts';
import type { ProduceOutcome, ProduceParams } from '../../wire/produce.ts';
import type { ByteBudget } from '../byte-budget.ts';
import type { Enlister } from '../coordinators/enlister.ts';
import type { DiskHeadroom } from '../disk-headroom.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { AppendCommand, TellOutcome } from './append-command.ts';
import type { AppendConditions, ConditionalAppend } from './append-conditions.ts';
import { traceAppend } from './append-events.ts';
import type { BulkWrites } from './bulk-writes.ts';
import type { NamedTransactions, NamingWrite } from './named-transactions.ts';
import type { SchemaEnforcer } from './schema-enforcer.ts';
import type { SequencedWrite, Sequencer } from './sequencer.ts';
import type { VerificationQueue } from './verification-queue.ts';

/** The process's memory budget never refuses a write of this size, such as a commit or a job's outcome. */
const smallWriteBytes = 64 * 1024;

export interface ProducerOptions {
  readonly localId: number;
  readonly partitions: Partitions;
  readonly pendingBudget: ByteBudget;
  readonly pendingShare: MemoryShare;
  readonly headroom?: Pick<DiskHeadroom, 'admit'>;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly bounds: ProduceBounds;
  readonly unsetAcks: 'none' | 'all';
  readonly enlister: Pick<Enlister, 'enlistPartition'>;
  readonly namedTransactions: Pick<NamedTransactions, 'admit' | 'concerns' | 'isEnabled'>;
  readonly sequencer: Pick<Sequencer, 'number' | 'confirmRetry'>;
  readonly verification: Pick<VerificationQueue, 'admit'>;
  readonly bulkWrites: BulkWrites;
  readonly conditions: Pick<AppendConditions, 'admit'>;
  readonly schemas: Pick<SchemaEnforcer, 'check'>;
  /** The limits on a batch other than its size, which is a topic setting. */
  readonly batchLimits: BatchLimits;
  /** Throws NOT_AVAILABLE while this broker is catching up or fenced, and SHUTTING_DOWN while it is stopping. */
  readonly assertServing: () => void;
  readonly onProduced: (topic: string, records: number, bytes: number) => void;
  /** Receives how long a client's batch waited for its acknowledgments. */
  readonly onWaited?: (durationMs: number) => void;
  readonly onRefused: (error: DomainError, topic: string) => void;
  /** Receives the result of every batch, whether it was refused, acknowledged or failed after the append. */
  readonly onWrite: (error: DomainError | undefined) => void;
}

const schemaRefusals: ReadonlySet<ErrorName> = new Set(['SCHEMA_VIOLATION', 'SCHEMA_NOT_FOUND']);

export class Producer {
  readonly recordTimes = new RecordTimes();
  readonly #options: ProducerOptions;
  /** The source of append times. */
  readonly #wall: BoundedWall;
  /** The time of the current step, which `#begin` reads. */
  #now: WallReading;

  constructor(options: ProducerOptions) {
    this.#options = options;
    this.#wall = new BoundedWall(options.clock);
    this.#now = this.#wall.now();
  }

  /** Appends the request's batch, or one built from its unbatched records. `lease` covers the request's memory. */
  appendRecords(
    ask: ProduceParams,
    context: Pick<AppendCommand, 'callMs' | 'listener' | 'rights' | 'span' | 'isTranscoded'>,
    tell: TellOutcome,
    lease?: Lease,
  ): void {
    const batchOf = (replica: Replica): UncheckedBatch => {
      const { maxMessageBytes } = replica.config;
      if (ask.records.bytes > maxMessageBytes) throw tooLarge(ask.records.bytes, maxMessageBytes);
      return buildLooseBatch(ask.request, ask.records, ask, this.#now.latestMs);
    };
    // Spreading two objects takes V8's slow path, which is noticeable when each request has one record.
    const { target, acks, customAckCount, timeoutMs, transactionalId, condition, isRetry } = ask;
    const { callMs, listener, rights, span, isTranscoded } = context;
    const command = {
      target,
      acks,
      customAckCount,
      timeoutMs,
      transactionalId,
      callMs,
      listener,
      rights,
      span,
      condition,
      // An Append is never part of a transaction.
      clientId: condition === undefined ? ask.clientId : undefined,
      isUnbatched: ask.batch === undefined,
      isRetry,
    };
    if (ask.batch !== undefined)
      this.appendBatch(
        {
          ...command,
          isTranscoded,
          trustsSequence: isTranscoded,
          resumesSequence: isTranscoded && ask.resumesSequence,
        },
        ask.batch,
        tell,
        lease,
      );
    else if (this.#options.bulkWrites.mustWait(target, ask.records.bytes))
      this.#defer(command, ask.records.bytes, lease, (late) => this.#submit(late, batchOf, tell));
    else this.#submit(command, batchOf, tell);
  }

  /** Appends a prebuilt batch unchanged. `lease` covers the memory that holds it. */
  appendBatch(ask: AppendCommand, batch: Uint8Array, tell: TellOutcome, lease?: Lease): void {
    const batchOf = (): UncheckedBatch => ({ bytes: batch });
    if (ask.isOwn !== true && this.#options.bulkWrites.mustWait(ask.target, batch.length))
      this.#defer(ask, batch.length, lease, (late) => this.#submit(late, batchOf, tell, lease));
    else this.#submit(ask, batchOf, tell, lease);
  }

  /** Submits a write as bulk work, with the time that its call has left by then. */
  #defer(ask: AppendCommand, bytes: number, lease: Lease | undefined, submit: (ask: AppendCommand) => void): void {
    const later = this.#afterWait(ask);
    lease?.retain();
    this.#options.bulkWrites.add(ask.target, bytes, () => {
      submit(later());
      lease?.release();
    });
  }

  /** Writes a transaction's end marker to a partition, unless it is already there. It is acknowledged as ACK_ALL. */
  endTransaction(ask: Pick<AppendCommand, 'target' | 'timeoutMs'>, end: EndOfTransaction, tell: TellOutcome): void {
    this.#writeMarker(ask, (log, stamp) => log.endTransaction(end, stamp), tell);
  }

  /** Writes an erasure marker to a partition. It is acknowledged as ACK_ALL. */
  erase(ask: Pick<AppendCommand, 'target' | 'timeoutMs'>, erasure: Erasure, tell: TellOutcome): void {
    this.#writeMarker(ask, (log, stamp) => log.appendAsLeader(erasureBatch(erasure), stamp), tell);
  }

  #writeMarker(
    ask: Pick<AppendCommand, 'target' | 'timeoutMs'>,
    append: (log: PartitionLog, stamp: LeaderStamp) => AppendOutcome,
    tell: TellOutcome,
  ): void {
    const whole = { ...ask, acks: ackLevel.all, customAckCount: 0, callMs: undefined, listener: 'internal' } as const;
    try {
      const replica = this.#begin(whole);
      const leader = leaderOf(replica);
      const rule = this.#ruleOf(replica, leader, whole);
      const stamp = { leaderEpoch: leader.leaderEpoch as LeaderEpoch, appendTimeMs: this.#now.latestMs };
      this.#answer(replica, rule, whole, append(replica.openLog(), stamp), tell);
    } catch (error) {
      this.#refuse(ask, error, tell);
    }
  }

  #submit(ask: AppendCommand, batchOf: (replica: Replica) => UncheckedBatch, tell: TellOutcome, lease?: Lease): void {
    const { clock, verification, schemas, namedTransactions } = this.#options;
    try {
      ask.rights?.require('WRITE', 'topic', ask.target.topic, ask.target.partition);
      if (ask.transactionalId) ask.rights?.require('WRITE', 'transactional_id', ask.transactionalId);
      const replica = this.#begin(ask);
      // A job's ID and key affect the jobs of every partition.
      if (replica.config.isQueue) ask.rights?.require('WRITE', 'topic', replica.topic);
      const rule = this.#ruleOf(replica, leaderOf(replica), ask);
      const batch = this.#validate(replica, ask, batchOf(replica));
      if (namedTransactions.concerns(batch) && !this.#admitNamed(replica, ask, batch, tell, lease)) return;
      const receivedMs = this.#now.monotonicMs;
      const proceed = (refusal: DomainError | undefined): void => {
        const callMs = ask.callMs === undefined ? undefined : ask.callMs - (clock.monotonicMs() - receivedMs);
        if (refusal === undefined) this.#resume({ ...ask, callMs }, batch, tell, lease);
        else if (!schemaRefusals.has(refusal.code)) this.#refuse(ask, refusal, tell);
        else this.#resume({ ...ask, callMs, violation: refusal }, batch, tell, lease);
      };
      const check = replica.config.enforcesSchema ? () => schemas.check(replica.topicId, batch) : undefined;
      if (verification.admit(replica.name, batch, lease, proceed, check))
        this.#append(replica, rule, ask, batch, tell, lease);
    } catch (error) {
      this.#refuse(ask, error, tell);
    }
  }

  /** Returns false if the batch waits for the transaction that its records may name. It is then submitted again. */
  #admitNamed(replica: Replica, ask: AppendCommand, batch: ValidatedBatch, tell: TellOutcome, lease?: Lease): boolean {
    const { clientId, rights } = ask;
    if (clientId === undefined) return true;
    const later = this.#afterWait({ ...ask, clientId: undefined });
    const proceed: NamingWrite['proceed'] = (found) => {
      if (isDomainError(found)) return this.#refuse(ask, found, tell);
      if (found === undefined) return this.#submit(later(), () => ({ bytes: batch.bytes }), tell, lease);
      // A batch's own epoch stays, so that it fences a late write.
      const isAnonymous = batch.producerId === 0n;
      const bytes = asTransactional(batch, isAnonymous ? found : batch);
      this.#submit({ ...later(), transactionalId: found.transactionalId, isAnonymous }, () => ({ bytes }), tell);
    };
    return this.#options.namedTransactions.admit({ partition: replica.name, batch, lease, rights, clientId, proceed });
  }

  /** Returns a function that gives the command with the time that its call has left by then. */
  #afterWait(ask: AppendCommand): () => AppendCommand {
    const { clock } = this.#options;
    const sinceMs = clock.monotonicMs();
    return () => ({
      ...ask,
      callMs: ask.callMs === undefined ? undefined : ask.callMs - (clock.monotonicMs() - sinceMs),
    });
  }

  /** Appends a batch that has waited, during which the partition's leader or ISR may have changed. */
  #resume(ask: AppendCommand, batch: ValidatedBatch, tell: TellOutcome, lease: Lease | undefined): void {
    try {
      const replica = this.#begin(ask);
      this.#append(replica, this.#ruleOf(replica, leaderOf(replica), ask), ask, batch, tell, lease);
    } catch (error) {
      this.#refuse(ask, error, tell);
    }
  }

  #refuse({ target }: Pick<AppendCommand, 'target'>, error: unknown, tell: TellOutcome): void {
    if (!isDomainError(error)) throw error;
    this.#options.onRefused(error, target.topic);
    this.#report(error, tell);
  }

  /** A closure in `#append` itself would make every call of it allocate a context. */
  #continuations(
    ask: AppendCommand,
    batch: ValidatedBatch,
    tell: TellOutcome,
  ): Pick<ConditionalAppend, 'refuse' | 'retry'> {
    // An Append's batch is a copy, so it needs no lease.
    return {
      refuse: (error) => this.#refuse(ask, error, tell),
      retry: () => this.#resume(ask, batch, tell, undefined),
    };
  }

  #report(outcome: ProduceOutcome, tell: TellOutcome): void {
    this.#options.onWrite(isDomainError(outcome) ? outcome : undefined);
    tell(outcome);
  }

  /** Starts a step of an append, and returns the replica. */
  #begin({ target: { topic, partition }, listener, isOwn }: AppendCommand): Replica {
    this.#now = this.#wall.now();
    this.#options.assertServing();
    const replica = this.#options.partitions.leading(topic, partition, listener);
    if (isOwn !== true) assertChangeable(replica.topic);
    return replica;
  }

  #append(
    replica: Replica,
    rule: AckRule,
    ask: AppendCommand,
    received: ValidatedBatch,
    tell: TellOutcome,
    lease: Lease | undefined,
  ): void {
    const leader = leaderOf(replica);
    const log = replica.openLog();
    const appendTimeMs = this.#now.latestMs;
    this.#assertRoom(received.bytes.length);
    // The topic may have been recreated during the call to the coordinator, and nothing would end the transaction in
    // the new topic.
    const isEnlisted = ask.enlistedTopicId === replica.topicId;
    if (received.attributes !== 0 && !isEnlisted && log.opensTransaction(received, appendTimeMs)) {
      this.#enlist(replica, ask, received, tell, lease);
      return;
    }
    const { sequencer } = this.#options;
    const batch =
      received.attributes === 0 ? received : sequencer.number(this.#sequenced(replica, ask, received, tell, lease));
    if (batch === undefined) return;
    this.#options.headroom?.admit(ask.isOwn === true ? 'internal' : 'producer', batch.bytes.length);
    const ledMs = this.#now.monotonicMs - Math.max(leader.sinceMs, this.#wall.jumpedAtMs);
    const { condition, violation, resumesSequence } = ask;
    const stamp = { leaderEpoch: leader.leaderEpoch as LeaderEpoch, appendTimeMs, ledMs, resumesSequence };
    if (violation !== undefined && log.findDuplicate(batch, stamp) === undefined) throw violation;
    if (condition !== undefined) {
      const { bounds, conditions } = this.#options;
      const deadlineMs = this.#now.monotonicMs + ackTimeoutMs(ask.timeoutMs, ask.callMs, bounds);
      const duplicate = log.findDuplicate(batch, stamp);
      const append = { condition, replica, duplicate, rule, deadlineMs, batchBytes: batch.bytes.length };
      if (!conditions.admit({ ...append, ...this.#continuations(ask, batch, tell) })) return;
    }
    const appended = log.appendAsLeader(batch, stamp, lease);
    if (appended.kind === 'appended') this.#options.onProduced(replica.topic, batch.recordCount, batch.bytes.length);
    else if (!sequencer.confirmRetry(this.#sequenced(replica, ask, batch, tell, lease), appended.baseOffset)) return;
    this.#answer(replica, rule, ask, appended, tell);
  }

  #sequenced(
    replica: Replica,
    ask: AppendCommand,
    batch: ValidatedBatch,
    tell: TellOutcome,
    lease?: Lease,
  ): SequencedWrite {
    const later = this.#afterWait(ask);
    const proceed: SequencedWrite['proceed'] = (comparison) => {
      if (isDomainError(comparison)) this.#refuse(ask, comparison, tell);
      else this.#resume({ ...later(), comparison }, batch, tell, lease);
    };
    return {
      partition: replica.name,
      log: replica.openLog(),
      leaderEpoch: leaderOf(replica).leaderEpoch,
      ask,
      batch,
      lease,
      proceed,
    };
  }

  /** A transaction's first batch waits until the partition is enlisted. Later batches wait too, to preserve order. */
  #enlist(
    replica: Replica,
    ask: AppendCommand,
    batch: ValidatedBatch,
    tell: TellOutcome,
    lease: Lease | undefined,
  ): void {
    const { transactionalId = '' } = ask;
    const { producerId, producerEpoch, bytes } = batch;
    const caller = { transactionalId, producerId, producerEpoch };
    // The log knows that the epoch is over, but not why. Ask the coordinator again, because it may have ended the
    // transaction since the first call.
    const tellWhy: TellOutcome = (outcome) => {
      const isFenced = isDomainError(outcome) && outcome.code === 'PRODUCER_FENCED';
      if (!isFenced) return tell(outcome);
      this.#options.enlister.enlistPartition(caller, replica, 0, (reason) =>
        this.#refuse(ask, reason ?? outcome, tell),
      );
    };
    const enlisted = { ...ask, enlistedTopicId: replica.topicId };
    lease?.retain();
    this.#options.enlister.enlistPartition(caller, replica, bytes.length, (refusal) => {
      if (refusal === undefined) this.#resume(enlisted, batch, tellWhy, lease);
      else this.#refuse(ask, refusal, tell);
      lease?.release();
    });
  }

  /** Returns the request's ack rule, and throws if the rule cannot be met now. */
  #ruleOf(replica: Replica, leader: LeaderState, ask: AppendCommand): AckRule {
    // Followers may have confirmed the rolled-back offsets, so new records there would count as confirmed too (P6).
    if (replica.isSpoilt) {
      const cause = replica.lastRollback;
      const shortage = shortageOf(cause);
      const why = shortage === undefined ? 'on a full disk' : `because the broker ${shortage.state},`;
      const text = `${replica.name} rolled back writes ${why} and accepts no more in leader epoch ${leader.leaderEpoch}`;
      throw new DomainError('DISK_FULL', text, { cause });
    }
    // A reassignment's new replicas do not count toward a majority, because they may need hours to catch up.
    const rule = ackRule(ackLevelOf(ask, this.#options.unsetAcks), ask.customAckCount, replica.replicationFactor);
    leader.assertCanAck(rule);
    if (replica.acks.hasRoom(rule)) return rule;
    throw new LimitExceeded(`too many requests are waiting for acknowledgments on ${replica.name}`, {
      retryAfterMs: 50,
      setting: 'limits.ack-waiters',
    });
  }

  #answer(replica: Replica, rule: AckRule, ask: AppendCommand, appended: AppendOutcome, tell: TellOutcome): void {
    const { clock, bounds, localId } = this.#options;
    const outcome = {
      offset: appended.baseOffset,
      appendTimeMs: appended.appendTimeMs,
      logStartOffset: replica.startOffset,
      leaderId: localId,
      isDuplicate: appended.kind === 'duplicate',
    };
    const onAcknowledged = ask.span && traceAppend(ask.span, replica, rule, appended);
    replica.onAppended();
    if (rule.kind === 'none') {
      this.#report(outcome, tell);
      return;
    }
    const timeoutMs = ackTimeoutMs(ask.timeoutMs, ask.callMs, bounds);
    const appendedMs = this.#now.monotonicMs;
    replica.acks.wait(rule, {
      endOffset: appended.endOffset,
      deadlineMs: appendedMs + timeoutMs,
      done: (error) => {
        if (ask.rights !== undefined) this.#options.onWaited?.(clock.monotonicMs() - appendedMs);
        if (error === undefined) onAcknowledged?.();
        this.#report(error ?? outcome, tell);
      },
    });
  }

  #validate(replica: Replica, ask: AppendCommand, { bytes, header }: UncheckedBatch): ValidatedBatch {
    const { batchLimits, checksum } = this.#options;
    const { config } = replica;
    const batchBytesMax = ask.isTranscoded ? storedInflationLimits.inflatedBytesMax : config.maxMessageBytes;
    const allowsTransactionalKey = Boolean(ask.transactionalId) && this.#options.namedTransactions.isEnabled;
    const batch = validateProduced(bytes, { ...batchLimits, batchBytesMax, allowsTransactionalKey }, checksum, header);
    if (batch.continuedEpochs !== 0 && !ask.isTranscoded) {
      throw new DomainError('INVALID_REQUEST', "continued_epochs is reserved for a gateway's Kafka clients");
    }
    assertPartOfTransaction(ask.transactionalId ?? '', batch.attributes);
    if (config.usesAppendTime) return { ...batch, usesAppendTime: true };
    this.#checkTimestamp(batch.maxTimestampMs, config, ask);
    return batch;
  }

  #checkTimestamp(timestampMs: number, bounds: TimestampBounds, { isOwn }: AppendCommand): void {
    const readings = this.#now;
    const nowMs = readings.monotonicMs;
    if (isOwn !== true) this.recordTimes.onBatch(timestampMs, readings, nowMs);
    try {
      assertTimestamp(timestampMs, readings, bounds);
    } catch (error) {
      this.recordTimes.onRefused(timestampMs, readings, nowMs);
      throw error;
    }
  }

  #assertRoom(bytes: number): void {
    const { pendingBudget, pendingShare, localId } = this.#options;
    const fits = pendingBudget.fits(bytes);
    if (fits && (bytes <= smallWriteBytes || pendingShare.allows(pendingBudget.bytes))) return;
    const refusal = { retryAfterMs: 50, subject: `broker ${localId}` } as const;
    if (fits) throw new LimitExceeded(memoryBudgetText('pending writes'), { ...refusal, ...memoryBudgetLimit });
    const text = `the broker's write buffer is full (${pendingBudget.bytes} bytes pending; see limits.pending-bytes)`;
    throw new LimitExceeded(text, { ...refusal, setting: 'limits.pending-bytes' });
  }
}

function leaderOf({ state, name }: Replica): LeaderState {
  if (state.leader !== undefined) return state.leader;
  throw new DomainError('NOT_AVAILABLE', `a leader change is in progress for ${name}`);
}

function tooLarge(bytes: number, bytesMax: number): DomainError {
  return new DomainError('RECORD_TOO_LARGE', `records of ${bytes} bytes exceed max.message.bytes (${bytesMax})`);
}
