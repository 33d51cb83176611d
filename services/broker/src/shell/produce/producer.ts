/**
 * Handles produce requests. For each batch, it finds the partition, checks the batch, appends it and waits for
 * acknowledgments. The clock is read, and the traffic counted, once for all batches that need not wait.
 *
 * Before the append, a batch may wait for verification, for a transaction's coordinator or for a comparison with an earlier
 * batch, and any refusal means that nothing was written. After the append, an error claims only what is certain: the write
 * was rolled back, too few replicas are in sync, or the outcome is unknown (P5).
 *
 * The outcome goes to a callback instead of a promise. It is reported exactly once, possibly before the method returns.
 */

import type { AppendOutcome, LeaderStamp, PartitionLog } from '@fleetmq/log';
import type { BatchLimits, EndOfTransaction, ValidatedBatch } from '@fleetmq/record';
import { asTransactional, type Erasure, erasureBatch } from '@fleetmq/record';
import {
  assert,
  type Checksum,
  type Clock,
  DomainError,
  type ErrorName,
  isDomainError,
  type LeaderEpoch,
  type Lease,
  LimitExceeded,
  type MemoryShare,
  memoryBudgetLimit,
  memoryBudgetText,
  shortageOf,
} from '@fleetmq/shared';
import { BoundedWall, type WallReading } from '../../domain/bounded-wall.ts';
import { type AckRule, ackLevel, ackLevelOf, ackRule } from '../../domain/custom-acks.ts';
import type { LeaderState } from '../../domain/leader.ts';
import { ackTimeoutMs, type ProduceBounds } from '../../domain/produce.ts';
import { RecordTimes } from '../../domain/record-times.ts';
import { assertChangeable } from '../../domain/topics.ts';
import type { ProduceBatchEntry, ProduceOutcome, ProduceParams } from '../../wire/produce.ts';
import type { ByteBudget } from '../byte-budget.ts';
import type { Enlister } from '../coordinators/enlister.ts';
import type { DiskHeadroom } from '../disk-headroom.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { AppendCommand, AppendRequest, TellOutcome } from './append-command.ts';
import type { AppendConditions, ConditionalAppend } from './append-conditions.ts';
import { traceAppend } from './append-events.ts';
import { BatchChecks, type Content } from './batch-checks.ts';
import type { BulkWrites } from './bulk-writes.ts';
import type { NamedTransactions, NamingWrite } from './named-transactions.ts';
import type { SchemaEnforcer } from './schema-enforcer.ts';
import type { SequencedWrite, Sequencer } from './sequencer.ts';
import type { VerificationQueue } from './verification-queue.ts';
import { RequestOutcomes, type TellOutcomes, Write, type WriteObserver } from './write.ts';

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
  readonly enlister: Pick<Enlister, 'enlistPartition'>;
  readonly namedTransactions: Pick<NamedTransactions, 'admit' | 'concerns'>;
  readonly sequencer: Pick<Sequencer, 'number' | 'confirmRetry'>;
  readonly verification: Pick<VerificationQueue, 'admit' | 'concerns'>;
  readonly bulkWrites: BulkWrites;
  readonly conditions: Pick<AppendConditions, 'admit'>;
  readonly schemas: Pick<SchemaEnforcer, 'check'>;
  /** The limits on a batch other than its size, which is a topic setting. */
  readonly batchLimits: BatchLimits;
  /** Throws NOT_AVAILABLE while this broker is catching up or fenced, and SHUTTING_DOWN while it is stopping. */
  readonly assertServing: () => void;
  readonly onProduced: (produced: Produced) => void;
  /** Receives how long a client's batch waited for its acknowledgments. */
  readonly onWaited?: (durationMs: number) => void;
  readonly onRefused: (error: DomainError, topic: string) => void;
  readonly onWrite: WriteObserver['onWrite'];
}

/** What consecutive batches of one topic have added. */
interface Produced {
  readonly topic: string;
  batches: number;
  records: number;
  bytes: number;
}

const schemaRefusals: ReadonlySet<ErrorName> = new Set(['SCHEMA_VIOLATION', 'SCHEMA_NOT_FOUND']);

export class Producer {
  readonly recordTimes = new RecordTimes();
  readonly #options: ProducerOptions;
  /** The source of append times. */
  readonly #wall: BoundedWall;
  readonly #checks: BatchChecks;
  readonly #observer: WriteObserver;
  /** The time of the current step. */
  #now: WallReading;
  /** What the current step has appended and not yet counted. */
  #produced: Produced | undefined;

  constructor(options: ProducerOptions) {
    const { clock, onWrite, onWaited } = options;
    this.#options = options;
    this.#checks = new BatchChecks(options, this.recordTimes);
    this.#wall = new BoundedWall(clock);
    this.#observer = { onWrite, onWaited: (appendedMs) => onWaited?.(clock.monotonicMs() - appendedMs) };
    this.#now = this.#wall.now();
  }

  /** Appends prebuilt batches unchanged, and reports their outcomes in the same order. `lease` covers their memory. */
  appendBatches(ask: AppendRequest, entries: readonly ProduceBatchEntry[], tell: TellOutcomes, lease?: Lease): void {
    const request = new RequestOutcomes(entries.length, this.#observer, tell);
    const nowMs = this.#beginStep();
    entries.forEach(({ target, batch, hasDefaultTimes = false }, index) => {
      const write = new Write(request, index, target, ask, nowMs);
      write.lease = lease;
      write.hasDefaultTimes = hasDefaultTimes;
      this.#accept(write, batch, batch.length, lease);
    });
    this.#countProduced();
  }

  appendBatch(ask: AppendCommand, batch: Uint8Array, tell: TellOutcome, lease?: Lease): void {
    this.appendBatches(ask, [{ target: ask.target, batch }], firstTo(tell), lease);
  }

  /** Appends the request's batch, or one built from its unbatched records. `lease` covers the request's memory. */
  appendRecords(
    params: ProduceParams,
    context: Pick<AppendRequest, 'callMs' | 'listener' | 'rights' | 'span' | 'isTranscoded'>,
    tell: TellOutcome,
    lease?: Lease,
  ): void {
    // Spreading two objects takes V8's slow path, which is noticeable when each request has one record.
    const { target, acks, customAckCount, timeoutMs, transactionalId, condition, isRetry, batch } = params;
    const { callMs, listener, rights, span } = context;
    const isTranscoded = batch !== undefined && context.isTranscoded;
    const ask = {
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
      clientId: condition === undefined ? params.clientId : undefined,
      isUnbatched: batch === undefined,
      isUnnumbered: params.baseSequence === undefined,
      isRetry,
      isTranscoded,
      trustsSequence: isTranscoded,
      resumesSequence: isTranscoded && params.resumesSequence,
    };
    if (batch !== undefined) {
      this.appendBatches(ask, [{ target, batch, hasDefaultTimes: params.hasDefaultTimes }], firstTo(tell), lease);
      return;
    }
    const write = this.#onlyWrite(ask, tell);
    write.hasDefaultTimes = params.hasDefaultTimes;
    this.#accept(write, params, params.records.bytes, lease);
    this.#countProduced();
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
    const write = this.#onlyWrite(whole, tell);
    try {
      const replica = this.#replicaOf(write);
      const leader = leaderOf(replica);
      const rule = this.#ruleOf(replica, leader, whole);
      const stamp = { leaderEpoch: leader.leaderEpoch as LeaderEpoch, appendTimeMs: this.#now.latestMs };
      this.#answer(write, replica, rule, append(replica.openLog(), stamp));
    } catch (error) {
      this.#refuse(write, error);
    }
  }

  /** Begins a step with a request that has one batch. */
  #onlyWrite(ask: AppendCommand, tell: TellOutcome): Write {
    return new Write(new RequestOutcomes(1, this.#observer, firstTo(tell)), 0, ask.target, ask, this.#beginStep());
  }

  /** Reads the clock for everything that follows without a wait, and returns the monotonic time. */
  #beginStep(): number {
    this.#now = this.#wall.now();
    return this.#now.monotonicMs;
  }

  /** `lease` covers the content. */
  #accept(write: Write, content: Content, bytes: number, lease: Lease | undefined): void {
    if (write.ask.isOwn !== true && this.#options.bulkWrites.mustWait(write.target, bytes))
      this.#defer(write, content, bytes, lease);
    else this.#submit(write, content);
  }

  #defer(write: Write, content: Content, bytes: number, lease: Lease | undefined): void {
    lease?.retain();
    this.#options.bulkWrites.add(write.target, bytes, () => {
      this.#submitAgain(write, content);
      lease?.release();
    });
  }

  #submit(write: Write, content: Content): void {
    const { verification, namedTransactions } = this.#options;
    const { ask, target } = write;
    try {
      ask.rights?.require('WRITE', 'topic', target.topic, target.partition);
      if (ask.transactionalId) ask.rights?.require('WRITE', 'transactional_id', ask.transactionalId);
      const replica = this.#replicaOf(write);
      // A job's ID and key affect the jobs of every partition.
      if (replica.config.isQueue) ask.rights?.require('WRITE', 'topic', replica.topic);
      const rule = this.#ruleOf(replica, leaderOf(replica), ask);
      const batch = this.#checks.validate(content, replica.config, write, this.#now);
      if (namedTransactions.concerns(batch) && !this.#admitNamed(write, replica, batch)) return;
      const needsVerifying = replica.config.enforcesSchema || verification.concerns(replica.name, batch);
      if (needsVerifying && !this.#admitVerified(write, replica, batch)) return;
      this.#append(write, replica, rule, batch);
    } catch (error) {
      this.#refuse(write, error);
    }
  }

  /** Submits a batch that has waited, in a step of its own. */
  #submitAgain(write: Write, content: Content): void {
    this.#beginStep();
    this.#submit(write, content);
    this.#countProduced();
  }

  /** Appends a batch that has waited, during which the partition's leader or ISR may have changed. */
  #resume(write: Write, batch: ValidatedBatch, findings: Partial<AppendRequest> = {}): void {
    this.#beginStep();
    write.ask = { ...write.ask, ...findings };
    try {
      const replica = this.#replicaOf(write);
      this.#append(write, replica, this.#ruleOf(replica, leaderOf(replica), write.ask), batch);
    } catch (error) {
      this.#refuse(write, error);
    }
    this.#countProduced();
  }

  /** Returns false if the batch waits for its verification, or behind one that does. */
  #admitVerified(write: Write, replica: Replica, batch: ValidatedBatch): boolean {
    const { verification, schemas } = this.#options;
    const proceed = (refusal: DomainError | undefined): void => {
      if (refusal === undefined) this.#resume(write, batch);
      else if (schemaRefusals.has(refusal.code)) this.#resume(write, batch, { violation: refusal });
      else this.#refuse(write, refusal);
    };
    const check = replica.config.enforcesSchema ? () => schemas.check(replica.topicId, batch) : undefined;
    return verification.admit(replica.name, batch, write.lease, proceed, check);
  }

  /** Returns false if the batch waits for the transaction that its records may name. It is then submitted again. */
  #admitNamed(write: Write, replica: Replica, batch: ValidatedBatch): boolean {
    const { ask, lease } = write;
    const { clientId, rights } = ask;
    if (clientId === undefined) return true;
    const proceed: NamingWrite['proceed'] = (found) => {
      if (isDomainError(found)) return this.#refuse(write, found);
      write.ask = { ...ask, clientId: undefined };
      if (found === undefined) return this.#submitAgain(write, batch.bytes);
      // A batch's own epoch stays, so that it fences a late write.
      const isAnonymous = batch.producerId === 0n;
      write.ask = { ...write.ask, transactionalId: found.transactionalId, isAnonymous };
      // The batch is copied.
      write.lease = undefined;
      this.#submitAgain(write, asTransactional(batch, isAnonymous ? found : batch));
    };
    return this.#options.namedTransactions.admit({ partition: replica.name, batch, lease, rights, clientId, proceed });
  }

  #refuse(write: Write, error: unknown): void {
    if (!isDomainError(error)) throw error;
    this.#options.onRefused(error, write.target.topic);
    if (error.code === 'PRODUCER_FENCED' && write.explainFencing !== undefined) write.explainFencing(error);
    else write.report(error);
  }

  #replicaOf({ target, ask }: Write): Replica {
    this.#options.assertServing();
    const replica = this.#options.partitions.leading(target.topic, target.partition, ask.listener);
    if (ask.isOwn !== true) assertChangeable(replica.topic);
    return replica;
  }

  #append(write: Write, replica: Replica, rule: AckRule, received: ValidatedBatch): void {
    const { ask } = write;
    const leader = leaderOf(replica);
    const log = replica.openLog();
    const appendTimeMs = this.#now.latestMs;
    this.#assertRoom(received.bytes.length);
    // The topic may have been recreated during the call to the coordinator, and nothing would end the transaction in
    // the new topic.
    const isEnlisted = ask.enlistedTopicId === replica.topicId;
    if (received.attributes !== 0 && !isEnlisted && log.opensTransaction(received, appendTimeMs)) {
      this.#enlist(write, replica, received);
      return;
    }
    const { sequencer } = this.#options;
    const batch = received.attributes === 0 ? received : sequencer.number(this.#sequenced(write, replica, received));
    if (batch === undefined) return;
    this.#options.headroom?.admit(ask.isOwn === true ? 'internal' : 'producer', batch.bytes.length);
    const ledMs = this.#now.monotonicMs - Math.max(leader.sinceMs, this.#wall.jumpedAtMs);
    const { condition, violation, resumesSequence } = ask;
    const stamp = { leaderEpoch: leader.leaderEpoch as LeaderEpoch, appendTimeMs, ledMs, resumesSequence };
    if (violation !== undefined && log.findDuplicate(batch, stamp) === undefined) throw violation;
    if (condition !== undefined) {
      const duplicate = log.findDuplicate(batch, stamp);
      const deadlineMs = this.#deadlineOf(write);
      const append = { condition, replica, duplicate, rule, deadlineMs, batchBytes: batch.bytes.length };
      if (!this.#options.conditions.admit({ ...append, ...this.#continuations(write, batch) })) return;
    }
    const { duplicate } = write;
    const isKnown = duplicate?.log === log && duplicate.leaderEpoch === leader.leaderEpoch;
    const appended = isKnown ? duplicate.outcome : log.appendAsLeader(batch, stamp, write.lease);
    if (appended.kind === 'appended') this.#noteProduced(replica.topic, batch);
    else {
      write.duplicate = { log, leaderEpoch: leader.leaderEpoch, outcome: appended };
      if (!sequencer.confirmRetry(this.#sequenced(write, replica, batch), appended.baseOffset)) return;
    }
    this.#answer(write, replica, rule, appended);
  }

  /** A closure in `#append` itself would make every call of it allocate a context. */
  #continuations(write: Write, batch: ValidatedBatch): Pick<ConditionalAppend, 'refuse' | 'retry'> {
    assert(write.lease === undefined, "an Append's batch is a copy, so it can wait without a lease");
    return { refuse: (error) => this.#refuse(write, error), retry: () => this.#resume(write, batch) };
  }

  #sequenced(write: Write, replica: Replica, batch: ValidatedBatch): SequencedWrite {
    const proceed: SequencedWrite['proceed'] = (comparison) => {
      if (isDomainError(comparison)) this.#refuse(write, comparison);
      else this.#resume(write, batch, { comparison });
    };
    return {
      partition: replica.name,
      log: replica.openLog(),
      leaderEpoch: leaderOf(replica).leaderEpoch,
      ask: write.ask,
      batch,
      lease: write.lease,
      proceed,
    };
  }

  /** A transaction's first batch waits until the partition is enlisted. Later batches wait too, to preserve order. */
  #enlist(write: Write, replica: Replica, batch: ValidatedBatch): void {
    const { enlister } = this.#options;
    const { transactionalId = '' } = write.ask;
    const { producerId, producerEpoch, bytes } = batch;
    const caller = { transactionalId, producerId, producerEpoch };
    // The log knows that the epoch is over, but not why. Ask the coordinator again, because it may have ended the
    // transaction since the first call.
    const explainFencing = (fenced: DomainError): void => {
      write.explainFencing = undefined;
      enlister.enlistPartition(caller, replica, 0, (reason) => this.#refuse(write, reason ?? fenced));
    };
    const { lease } = write;
    lease?.retain();
    enlister.enlistPartition(caller, replica, bytes.length, (refusal) => {
      if (refusal === undefined) {
        write.explainFencing = explainFencing;
        this.#resume(write, batch, { enlistedTopicId: replica.topicId });
      } else this.#refuse(write, refusal);
      lease?.release();
    });
  }

  #noteProduced(topic: string, { recordCount, bytes }: ValidatedBatch): void {
    if (this.#produced?.topic !== topic) this.#countProduced();
    this.#produced ??= { topic, batches: 0, records: 0, bytes: 0 };
    this.#produced.batches++;
    this.#produced.records += recordCount;
    this.#produced.bytes += bytes.length;
  }

  #countProduced(): void {
    if (this.#produced !== undefined) this.#options.onProduced(this.#produced);
    this.#produced = undefined;
  }

  /** Returns the request's ack rule, and throws if the rule cannot be met now. */
  #ruleOf(replica: Replica, leader: LeaderState, ask: AppendRequest): AckRule {
    // Followers may have confirmed the rolled-back offsets, so new records there would count as confirmed too (P6).
    if (replica.isSpoilt) {
      const cause = replica.lastRollback;
      const shortage = shortageOf(cause);
      const why = shortage === undefined ? 'on a full disk' : `because the broker ${shortage.state},`;
      const text = `${replica.name} rolled back writes ${why} and accepts no more in leader epoch ${leader.leaderEpoch}`;
      throw new DomainError('DISK_FULL', text, { cause });
    }
    // A reassignment's new replicas do not count toward a majority, because they may need hours to catch up.
    const rule = ackRule(ackLevelOf(ask), ask.customAckCount, replica.replicationFactor);
    leader.assertCanAck(rule);
    if (replica.acks.hasRoom(rule)) return rule;
    throw new LimitExceeded(`too many requests are waiting for acknowledgments on ${replica.name}`, {
      retryAfterMs: 50,
      setting: 'limits.ack-waiters',
    });
  }

  #answer(write: Write, replica: Replica, rule: AckRule, appended: AppendOutcome): void {
    const outcome = {
      offset: appended.baseOffset,
      appendTimeMs: appended.appendTimeMs,
      logStartOffset: replica.startOffset,
      leaderId: this.#options.localId,
      isDuplicate: appended.kind === 'duplicate',
    };
    const { span } = write.ask;
    write.onAcknowledged = span && traceAppend(span, replica, rule, appended);
    replica.onAppended();
    if (rule.kind === 'none') {
      write.report(outcome);
      return;
    }
    write.endOffset = appended.endOffset;
    write.deadlineMs = this.#deadlineOf(write);
    write.noteAppended(outcome, this.#now.monotonicMs);
    replica.acks.wait(rule, write);
  }

  #deadlineOf(write: Write): number {
    const nowMs = this.#now.monotonicMs;
    return nowMs + ackTimeoutMs(write.ask.timeoutMs, write.callMsAt(nowMs), this.#options.bounds);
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

function firstTo(tell: TellOutcome): TellOutcomes {
  return (outcomes) => tell(outcomes[0] as ProduceOutcome);
}

function leaderOf({ state, name }: Replica): LeaderState {
  if (state.leader !== undefined) return state.leader;
  throw new DomainError('NOT_AVAILABLE', `a leader change is in progress for ${name}`);
}
