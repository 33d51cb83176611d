/**
 * The transaction coordinator (KIP-98, and KIP-890 part 2: the epoch increases with each transaction). Like the group
 * coordinator, it returns decisions whose records are stored and then applied, and a new coordinator that applies them
 * has the same state.
 *
 * A transaction opens when its first partition or group is enlisted, which happens before anything is written there.
 * Its outcome is decided once, by the `committing` or `aborting` record, and no later coordinator can change it. Every
 * partition and group is then notified with the next transaction's epoch, and `finish` makes the producer idle. That
 * step is stored with the next change or by `settle`; a coordinator that has not seen it repeats the notifications. A
 * late request carries an old epoch, and gets either the original response or an error.
 *
 * Older Kafka clients keep one epoch across transactions. `resolve` finds the transaction that such a client means, and
 * `resolveEnd` does so for a caller whose writes have no epoch.
 *
 * Pure: no I/O, clock or randomness. A rejected call throws a DomainError and changes nothing.
 */

import { DomainError, formatTopicPartition, LimitExceeded } from '@fleetmq/shared';
import { assertCoordinatedId, assertId, type Decision } from '../groups/requests.ts';
import { epochToEnd, meansLaterEpoch, withoutEpochlessWrites, withoutInitialEpoch } from './initial-epoch.ts';
import type { TransactionLimits } from './limits.ts';
import { initializedBy, uninterrupted } from './named.ts';
import type {
  EndRequest,
  EnlistRequest,
  InitRequest,
  NextIdentity,
  ProducerIdentity,
  Resolved,
  ResolveRequest,
  TransactionCaller,
} from './requests.ts';
import type { EndedEpoch, TransactionalProducer, TransactionRecord } from './values.ts';

type TransactionDecision<Answer> = Decision<Answer, TransactionRecord>;

/** Epochs have 32 bits, and the highest one is reserved for a transaction marker. */
const epochMax = 2 ** 32 - 2;

interface Watched {
  readonly state: string;
  readonly sinceMs: number;
}

export class TransactionCoordinator {
  readonly #limits: TransactionLimits;
  /** In the order of their last change. */
  readonly #producers = new Map<string, TransactionalProducer>();
  readonly #ending = new Set<string>();
  /** The producers whose outcome has reached every participant, but whose records do not say so yet. */
  readonly #finished = new Set<string>();
  /**
   * When each producer entered its current epoch and phase. This is not stored, so a coordinator that takes over
   * restarts every timeout.
   */
  readonly #watched = new Map<string, Watched>();

  constructor(limits: TransactionLimits) {
    this.#limits = limits;
  }

  /** The producers as stored. `find` returns their current state, which includes the effect of `finish`. */
  get producers(): ReadonlyMap<string, TransactionalProducer> {
    return this.#producers;
  }

  find(transactionalId: string): TransactionalProducer | undefined {
    const stored = this.#producers.get(transactionalId);
    return stored !== undefined && this.#finished.has(transactionalId) ? finished(stored) : stored;
  }

  /** Like `find`, but throws UNKNOWN_PRODUCER if there is none. */
  producerOf(transactionalId: string): TransactionalProducer {
    const known = this.find(transactionalId);
    if (known !== undefined) return known;
    throw unknownProducer(transactionalId);
  }

  /** Returns how long this coordinator has observed the producer in its current phase. */
  ageMs(producer: TransactionalProducer, nowMs: number): number {
    return nowMs - this.#sinceOf(producer, nowMs);
  }

  /** Yields the producers whose outcome is decided but has not yet reached every participant. */
  *ending(): Generator<TransactionalProducer, void> {
    for (const transactionalId of this.#ending) yield this.#producers.get(transactionalId) as TransactionalProducer;
  }

  apply({ transactionalId, value }: TransactionRecord): void {
    this.#finished.delete(transactionalId);
    this.#producers.delete(transactionalId);
    if (value !== undefined) this.#producers.set(transactionalId, value);
    if (value === undefined || !isEnding(value)) this.#ending.delete(transactionalId);
    else this.#ending.add(transactionalId);
    if (value === undefined) this.#watched.delete(transactionalId);
  }

  /**
   * Initializes or reinitializes a producer. Any open transaction of the previous producer is aborted, and its epoch is
   * fenced. Throws:
   * - INVALID_REQUEST if an ID or the timeout is out of range.
   * - LIMIT_EXCEEDED if the coordinator is full, and has no idle transactional ID to evict.
   * - UNKNOWN_PRODUCER if the caller renews the epoch of an unknown transactional ID.
   * - PRODUCER_FENCED if the caller renews an epoch that is not the latest.
   * - DUPLICATE_REQUEST for a late init attempt by the producer that already owns the ID.
   */
  init(request: InitRequest): TransactionDecision<NextIdentity> {
    const { transactionalId, newProducerId, incarnationId = '', callerHash } = request;
    assertCoordinatedId(transactionalId, 'transactional_id');
    assertId(incarnationId, 'incarnation_id', 0);
    const timeoutMs = this.#timeoutMs(request.timeoutMs);
    const fresh = initializedBy(
      idle({ transactionalId, producerId: newProducerId, incarnationId, timeoutMs }),
      callerHash,
    );
    const known = this.find(transactionalId);
    if (known === undefined) {
      if (request.producerId !== 0n) throw unknownProducer(transactionalId);
      const { answer, records } = ready(fresh);
      return { answer, records: [...this.#makeRoom(), ...records] };
    }
    const { producerId, producerEpoch } = known;
    if (request.producerId !== 0n) {
      const isSame = request.producerId === producerId;
      if (isSame && isRenewed(known, request.producerEpoch)) return confirmed(known, callerHash);
      if (isAhead(known, request)) return { answer: undefined, records: [] };
      const isLatest = [producerEpoch, known.kept?.producerEpoch, known.initialEpoch].includes(request.producerEpoch);
      if (!isSame || !isLatest) throw fenced(known, request);
    } else if (incarnationId !== '' && incarnationId === known.incarnationId) return repeatedInit(known);
    if (isEnding(known)) return { answer: undefined, records: [] };
    if (known.phase === 'open') return { answer: undefined, records: [recordOf(interrupted(known))] };
    if (producerEpoch >= epochMax) return ready(fresh);
    const renewed = { ...withoutEpochlessWrites(withoutKeptEpoch(known)), timeoutMs, producerEpoch: producerEpoch + 1 };
    const next = initializedBy(renewed, callerHash);
    if (request.producerId === 0n) return ready({ ...next, incarnationId, ended: undefined });
    return ready({ ...next, ended: { producerEpoch: request.producerEpoch, outcome: 'renewed' } });
  }

  /**
   * Adds partitions and groups to a transaction. It must succeed before the transaction first writes to a partition or
   * stages offsets for a group. A result of false means that the previous transaction is still ending, and the call
   * must be retried afterwards. Throws UNKNOWN_PRODUCER, PRODUCER_FENCED, TRANSACTION_ABORTED or LIMIT_EXCEEDED.
   */
  enlist(request: EnlistRequest): TransactionDecision<boolean> {
    const owned = this.#ownerOf(request);
    if (isAhead(owned, request)) return { answer: false, records: [] };
    const known = current(owned, request);
    if (known.phase === 'aborting') throw aborted(known.transactionalId, known.producerEpoch);
    if (known.phase === 'committing') throw late(known);
    assertEpochsLeft(known);
    const partitions = new Map(known.partitions);
    for (const enlisted of request.partitions) {
      partitions.set(formatTopicPartition(enlisted.topic, enlisted.partition), enlisted);
    }
    const groups = new Set([...known.groups, ...request.groups]);
    const isNews = known.phase === 'idle' || request.partitions.some((each) => !isEnlisted(known, each));
    if (!isNews && groups.size === known.groups.size) return { answer: true, records: [] };
    const { partitionsMax } = this.#limits;
    if (partitions.size + groups.size > partitionsMax) {
      const text = `the transaction of ${known.transactionalId} has reached its limit of ${partitionsMax} partitions and groups`;
      throw new LimitExceeded(text, { retriable: false, subject: `transaction ${known.transactionalId}` });
    }
    // Offsets are always committed with the producer's epoch.
    const hasUsedEpoch = !known.hasEpochlessWrites || groups.size > 0;
    const producer = hasUsedEpoch ? withoutInitialEpoch(known) : known;
    return { answer: true, records: [recordOf({ ...producer, phase: 'open', partitions, groups })] };
  }

  /**
   * Returns the request with the epoch of the transaction that it means. Resolve a call only once, or it could end two
   * transactions. Throws PRODUCER_FENCED.
   */
  resolveEnd(request: EndRequest): EndRequest {
    if (request.keepsEpoch) return request;
    const producerEpoch = epochToEnd(this.find(request.transactionalId), request);
    return producerEpoch === request.producerEpoch ? request : { ...request, producerEpoch, keepsEpoch: true };
  }

  /**
   * Decides a transaction's outcome. A retry gets the same response, even from another coordinator. Throws
   * TRANSACTION_ABORTED or TRANSACTION_COMMITTED if the opposite outcome was already decided, and may also throw
   * UNKNOWN_PRODUCER or PRODUCER_FENCED.
   */
  end(request: EndRequest): TransactionDecision<NextIdentity> {
    const { producerEpoch, isCommit } = request;
    const known = this.#ownerOf(request);
    const { ended } = known;
    if (isAhead(known, request)) return { answer: undefined, records: [] };
    if (known.producerEpoch !== producerEpoch) {
      if (ended?.producerEpoch !== producerEpoch || ended.outcome === 'renewed') throw fenced(known, request);
      assertOutcome(known.transactionalId, ended, isCommit);
      return confirmed(known);
    }
    if (isEnding(known)) {
      assertOutcome(known.transactionalId, endOf(known), isCommit);
      return { answer: undefined, records: [] };
    }
    const producer = request.keepsEpoch ? known : followingEpochs(known);
    const next = { ...uninterrupted(producer), phase: isCommit ? 'committing' : 'aborting' } as const;
    // The epoch ends even if nothing was enlisted, because a write may still be in flight.
    return known.phase === 'open' ? { answer: undefined, records: [recordOf(next)] } : ready(finished(next));
  }

  /**
   * Returns the epoch of the transaction that the caller means, or undefined if the previous one is still ending and the
   * call must be retried afterwards. Opening or ending a transaction this way marks the producer as keeping its epoch.
   * Throws UNKNOWN_PRODUCER, PRODUCER_FENCED, TRANSACTION_ABORTED or TRANSACTION_NOT_OPEN.
   */
  resolve(request: ResolveRequest): TransactionDecision<Resolved | undefined> {
    const { purpose, producerEpoch, transactionalId } = request;
    if (purpose === 'end') this.#assertNotEvicted(transactionalId);
    const known = this.#ownerOf(request);
    if (known.kept === undefined && purpose === 'write')
      return { answer: { producerEpoch, keepsEpoch: false }, records: [] };
    const kept = known.kept ?? { producerEpoch: current(known, request).producerEpoch, isExpired: false };
    if (kept.producerEpoch !== producerEpoch) throw fenced(known, request);
    if (kept.isExpired) throw aborted(transactionalId, producerEpoch);
    const answer = { producerEpoch: known.producerEpoch, keepsEpoch: true };
    const opened = recordOf({ ...known, kept, phase: 'open' });
    if (known.phase === 'open') return { answer, records: kept === known.kept ? [] : [opened] };
    if (purpose === 'open') {
      assertEpochsLeft(known);
      return isEnding(known) ? { answer: undefined, records: [] } : { answer, records: [opened] };
    }
    const last = isEnding(known) ? endOf(known) : known.ended;
    if (purpose === 'end' && last !== undefined && last.outcome !== 'renewed') {
      return { answer: { ...answer, producerEpoch: last.producerEpoch }, records: [] };
    }
    throw new DomainError('TRANSACTION_NOT_OPEN', `${transactionalId} has no open transaction`);
  }

  /** Notes that every partition and group in this epoch's transaction has received the outcome. */
  finish({ transactionalId, producerEpoch }: Omit<TransactionCaller, 'producerId'>): void {
    const stored = this.#producers.get(transactionalId);
    if (stored === undefined || !isEnding(stored) || stored.producerEpoch !== producerEpoch) return;
    this.#finished.add(transactionalId);
    this.#ending.delete(transactionalId);
  }

  /** Stores the effect of `finish` for the producers that have not changed since. Call this about once a second. */
  *settle(): Generator<TransactionDecision<void>, void> {
    for (const transactionalId of this.#finished) {
      yield { answer: undefined, records: [recordOf(this.producerOf(transactionalId))] };
    }
  }

  /**
   * Aborts the open transaction on behalf of an operator. The result is true if a transaction was open or already
   * aborting. With `only`, any other transaction is left alone, and the result is also true if that one was the last to
   * end and was aborted. Throws UNKNOWN_PRODUCER.
   */
  forceAbort(transactionalId: string, only?: ProducerIdentity): TransactionDecision<boolean> {
    assertCoordinatedId(transactionalId, 'transactional_id');
    const known = this.producerOf(transactionalId);
    if (only !== undefined && only.producerId !== known.producerId) return { answer: false, records: [] };
    if (only !== undefined && only.producerEpoch !== known.producerEpoch) {
      const { ended } = known;
      return { answer: ended?.producerEpoch === only.producerEpoch && ended.outcome === 'aborted', records: [] };
    }
    if (known.phase !== 'open') return { answer: known.phase === 'aborting', records: [] };
    return { answer: true, records: [recordOf(interrupted(known))] };
  }

  /**
   * Aborts transactions that have timed out and removes idle producers. Call this about once a second, because a
   * timeout starts at the first call that observes its cause.
   */
  *expire({ nowMs }: { readonly nowMs: number }): Generator<TransactionDecision<string>, void> {
    for (const producer of this.#producers.values()) {
      const { transactionalId, phase, timeoutMs } = producer;
      if (this.#finished.has(transactionalId)) continue;
      const forMs = this.ageMs(producer, nowMs);
      if (phase === 'open' && forMs >= timeoutMs) {
        yield { answer: transactionalId, records: [recordOf(interrupted(producer))] };
      } else if (phase === 'idle' && forMs >= this.#limits.idleMaxMs) {
        yield { answer: transactionalId, records: [{ transactionalId, value: undefined }] };
      }
    }
  }

  #sinceOf({ transactionalId, producerEpoch, phase }: TransactionalProducer, nowMs: number): number {
    const state = `${producerEpoch} ${phase}`;
    const watched = this.#watched.get(transactionalId);
    if (watched?.state === state) return watched.sinceMs;
    this.#watched.set(transactionalId, { state, sinceMs: nowMs });
    return nowMs;
  }

  #timeoutMs(askedMs: number | undefined): number {
    const { timeoutMs, timeoutMaxMs } = this.#limits;
    if (askedMs === undefined || askedMs === 0) return timeoutMs;
    if (askedMs > 0 && askedMs <= timeoutMaxMs) return askedMs;
    throw new DomainError('INVALID_REQUEST', `the transaction timeout is ${askedMs} ms, expected 1 to ${timeoutMaxMs}`);
  }

  /**
   * Evicts the oldest idle ID if the coordinator is full. Within the older half, one that has had at most one transaction
   * goes first, so that a program that takes a new ID each time, as Flink does, displaces its own.
   */
  #makeRoom(): TransactionRecord[] {
    const { producersMax } = this.#limits;
    if (this.#producers.size < producersMax) return [];
    let oldest: TransactionRecord | undefined;
    let position = 0;
    for (const transactionalId of this.#producers.keys()) {
      if (oldest !== undefined && position >= producersMax / 2) break;
      position++;
      const { phase, producerEpoch } = this.producerOf(transactionalId);
      if (phase !== 'idle') continue;
      if (producerEpoch <= 1) return [{ transactionalId, value: undefined }];
      oldest ??= { transactionalId, value: undefined };
    }
    if (oldest !== undefined) return [oldest];
    const text = `all ${producersMax} transactional IDs of this coordinator have an open transaction (see transactions.per-partition)`;
    throw new LimitExceeded(text, { setting: 'transactions.per-partition', isFull: true });
  }

  /**
   * A full coordinator may have evicted an ID that Kafka would still know. Flink commits a checkpoint's transactions again when it
   * restores that checkpoint. It continues if it is fenced, but fails at every restart if the ID is unknown.
   */
  #assertNotEvicted(transactionalId: string): void {
    if (this.#producers.size < this.#limits.producersMax || this.#producers.has(transactionalId)) return;
    const text = `${transactionalId} is unknown, and may have been evicted (see transactions.per-partition)`;
    throw new DomainError('PRODUCER_FENCED', text);
  }

  /** Returns the producer with the caller's transactional ID, provided that its producer ID matches too. */
  #ownerOf(caller: TransactionCaller): TransactionalProducer {
    assertCoordinatedId(caller.transactionalId, 'transactional_id');
    const known = this.producerOf(caller.transactionalId);
    if (known.producerId !== caller.producerId) throw fenced(known, caller);
    return known;
  }
}

/** Returns the producer if the caller's epoch is its current one, and throws otherwise. */
function current(known: TransactionalProducer, caller: TransactionCaller): TransactionalProducer {
  const { producerEpoch, ended, transactionalId } = known;
  if (producerEpoch === caller.producerEpoch) return known;
  const isAborted = ended?.outcome === 'aborted' && ended.producerEpoch === caller.producerEpoch;
  throw isAborted ? aborted(transactionalId, caller.producerEpoch) : fenced(known, caller);
}

/**
 * Whether a previous coordinator already gave the caller its next epoch, without storing that the transaction had
 * finished. This coordinator must then notify the participants again.
 */
function isAhead(known: TransactionalProducer, { producerId, producerEpoch }: ProducerIdentity): boolean {
  return isEnding(known) && known.producerId === producerId && known.producerEpoch + 1 === producerEpoch;
}

/**
 * Handles an init with the current incarnation ID. A producer that has made progress since must have received the first
 * response, so the request is late or comes from another producer, which must not share the epoch.
 */
function repeatedInit(known: TransactionalProducer): TransactionDecision<NextIdentity> {
  const { transactionalId, producerId, producerEpoch, phase, ended } = known;
  if (phase === 'idle' && ended === undefined) return { answer: { producerId, producerEpoch }, records: [] };
  const text = `${transactionalId} has already used this incarnation_id: each start needs a new one`;
  throw new DomainError('DUPLICATE_REQUEST', text);
}

/** Whether the epoch already has a successor that its producer asked for, or that replaced its aborted transaction. */
function isRenewed(known: TransactionalProducer, shownEpoch: number): boolean {
  const { kept, ended } = known;
  if (ended?.producerEpoch !== shownEpoch || meansLaterEpoch(known, shownEpoch)) return false;
  return ended.outcome === 'renewed' || (ended.outcome === 'aborted' && kept === undefined);
}

function assertEpochsLeft({ producerId, producerEpoch }: TransactionalProducer): void {
  if (producerEpoch < epochMax) return;
  throw new DomainError('UNKNOWN_PRODUCER', `producer ${producerId} has exhausted its epochs: initialize it again`);
}

/** Aborts the open transaction without its producer's request. */
function interrupted(producer: TransactionalProducer): TransactionalProducer {
  const { kept, initializers } = producer;
  return {
    ...producer,
    phase: 'aborting',
    ...(kept && { kept: { ...kept, isExpired: true } }),
    ...(initializers && { isInterrupted: true }),
  };
}

/**
 * Repeats the next identity to a producer that asks about its previous epoch. It now knows how that has ended. An init passes
 * its `callerHash`, because it may come with a new client ID.
 */
function confirmed(known: TransactionalProducer, callerHash?: number): TransactionDecision<NextIdentity> {
  const { producerId, producerEpoch, isInterrupted, initializers, initialEpoch = producerEpoch } = known;
  const isNewCaller = callerHash !== initializers?.[0];
  if (callerHash !== undefined && (isInterrupted || isNewCaller || initialEpoch !== producerEpoch)) {
    return ready(initializedBy(known, callerHash));
  }
  return isInterrupted ? ready(uninterrupted(known)) : { answer: { producerId, producerEpoch }, records: [] };
}

/** Notes that the producer has ended a transaction with that transaction's own epoch. */
function followingEpochs(known: TransactionalProducer): TransactionalProducer {
  const producer = withoutKeptEpoch(known);
  return known.producerEpoch === known.initialEpoch ? producer : withoutInitialEpoch(producer);
}

function withoutKeptEpoch({ kept: _, ...producer }: TransactionalProducer): TransactionalProducer {
  return producer;
}

/** Returns a producer in epoch 0 with no open or ended transaction. */
function idle(
  who: Pick<TransactionalProducer, 'transactionalId' | 'producerId' | 'incarnationId' | 'timeoutMs'>,
): TransactionalProducer {
  const nothing = { partitions: new Map(), groups: new Set<string>(), ended: undefined };
  return { ...who, producerEpoch: 0, phase: 'idle', ...nothing };
}

function isEnding({ phase }: TransactionalProducer): boolean {
  return phase === 'committing' || phase === 'aborting';
}

function isEnlisted({ partitions }: TransactionalProducer, each: EnlistRequest['partitions'][number]): boolean {
  return partitions.get(formatTopicPartition(each.topic, each.partition))?.topicId === each.topicId;
}

function endOf({ phase, producerEpoch }: TransactionalProducer): EndedEpoch {
  return { producerEpoch, outcome: phase === 'committing' ? 'committed' : 'aborted' };
}

function finished(producer: TransactionalProducer): TransactionalProducer {
  const { producerEpoch } = producer;
  const next = idle(withoutEpochlessWrites(producer));
  return { ...next, producerEpoch: producerEpoch + 1, ended: endOf(producer) };
}

function recordOf(value: TransactionalProducer): TransactionRecord {
  return { transactionalId: value.transactionalId, value };
}

function ready(value: TransactionalProducer): TransactionDecision<NextIdentity> {
  const { producerId, producerEpoch } = value;
  return { answer: { producerId, producerEpoch }, records: [recordOf(value)] };
}

function assertOutcome(transactionalId: string, { outcome, producerEpoch }: EndedEpoch, isCommit: boolean): void {
  if (isCommit === (outcome === 'committed')) return;
  if (isCommit) throw aborted(transactionalId, producerEpoch);
  const text = `the transaction of ${transactionalId} in epoch ${producerEpoch} was committed`;
  throw new DomainError('TRANSACTION_COMMITTED', text);
}

function aborted(transactionalId: string, producerEpoch: number): DomainError {
  const text = `the transaction of ${transactionalId} in epoch ${producerEpoch} was aborted: it timed out, or an abort was requested`;
  return new DomainError('TRANSACTION_ABORTED', text);
}

function late({ transactionalId, producerEpoch }: TransactionalProducer): DomainError {
  const text = `the transaction of ${transactionalId} in epoch ${producerEpoch} cannot be extended: its commit has been requested`;
  return new DomainError('PRODUCER_FENCED', text);
}

function unknownProducer(transactionalId: string): DomainError {
  const text = `there is no transactional id "${transactionalId.slice(0, 260)}": it was never initialized, or it has expired`;
  return new DomainError('UNKNOWN_PRODUCER', text);
}

function fenced(known: TransactionalProducer, { producerId, producerEpoch }: TransactionCaller): DomainError {
  const text = `${known.transactionalId} is producer ${known.producerId} in epoch ${known.producerEpoch}, not ${producerId} in epoch ${producerEpoch}`;
  return new DomainError('PRODUCER_FENCED', text);
}
