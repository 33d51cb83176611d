/**
 * The partitions that the group has assigned to this member. Each is read from the group's committed offset until it is
 * revoked (see `revocations.ts`), and a change to one partition does not affect the others.
 *
 * A record that the application has not finished is never committed automatically. A member that is closing starts no
 * new partition, but it keeps committing and releasing partitions until its work in progress has finished.
 */
import { DomainError, deferred, isGone, type Offset, pause, type Timer } from '@fleetmq/shared';
import type { CallBounds } from '../../options/call-bounds.ts';
import { cancelled, toClientError } from '../../rpc/errors.ts';
import type { PartitionRef } from '../../rpc/offsets.ts';
import { outageLeftMs, unavailableMsDefault } from '../../rpc/outages.ts';
import { retryDelayMs, sleep } from '../../rpc/retry.ts';
import { Emitter } from '../emitter.ts';
import type { ConsumerDeps } from '../options.ts';
import { originOf, type Placed } from '../plan.ts';
import { PartitionProgress, type Until } from '../progress.ts';
import type { PartitionSource, RecordReader } from '../reader.ts';
import { startByLeader } from '../start-by-leader.ts';
import { GroupCalls, type GroupMemberRef, type PartitionOffset } from './calls.ts';
import { GroupCommits, type HeldPartition, nameOf } from './commits.ts';
import type { GroupArguments, GroupEvents } from './events.ts';
import { FinishedOffsets } from './finished.ts';
import { GroupMember } from './group-member.ts';
import type { GroupSettings } from './options.ts';
import { type GroupPosition, GroupPositions } from './positions.ts';
import { Revocations } from './revocations.ts';
import { Rewinds } from './rewinds.ts';
import { TopicHistory } from './topic-history.ts';
import { TransactedPosition } from './transacted.ts';

/** The delay between lookups of partitions that were not found. */
const goneRetryMs = 200;

interface Target extends GroupPosition {
  readonly entry: HeldPartition;
}

interface Start extends Target {
  readonly start: number;
  readonly end: number | undefined;
}

export class GroupPartitions<Key, Value> implements PartitionSource {
  readonly events = new Emitter<GroupArguments>('rebalance', 'stale', 'lag');
  readonly history = new TopicHistory();
  readonly transacted: TransactedPosition;
  readonly #settings: GroupSettings;
  readonly #until: Until | undefined;
  readonly #deps: ConsumerDeps;
  readonly #reader: RecordReader<Key, Value>;
  readonly #calls: GroupCalls;
  readonly #places: GroupPositions;
  readonly #finished = new FinishedOffsets();
  readonly #member: GroupMember;
  readonly #commits: GroupCommits;
  readonly #rewinds: Rewinds;
  readonly #revocations: Revocations;
  /** Aborts when `close` takes over the commits. */
  readonly #leaving = new AbortController();
  readonly #held = new Map<string, HeldPartition>();
  readonly #ready = deferred();
  #wanted: ReadonlySet<string> = new Set();
  #isLookingAtTopics = false;
  #ticking: Timer | undefined;
  #isCommitting = false;
  #isMeasuring = false;
  /** Set by `run`, which marks records as processed itself. Resolves when its last handler has returned. */
  running: Promise<void> | undefined;

  constructor(
    options: { readonly group: string; readonly until?: Until },
    settings: GroupSettings,
    deps: ConsumerDeps,
    reader: RecordReader<Key, Value>,
  ) {
    this.#settings = settings;
    this.#until = options.until;
    this.#deps = deps;
    this.#reader = reader;
    this.#calls = new GroupCalls(deps, options.group);
    this.#places = new GroupPositions(this.#calls, settings);
    this.#member = new GroupMember(settings, this.#calls, deps.ports, {
      onAssignment: (partitions) => this.#onAssignment(partitions),
      onMissingTopics: (topics) => this.#onMissingTopics(options.group, topics),
      onLost: (error) => this.#onLost(error),
      onFailed: (error) => this.#fail(error),
    });
    this.#commits = new GroupCommits(this.#calls, this.#member, this.#held, reader, (error) =>
      this.#isTopicLost(error),
    );
    this.transacted = new TransactedPosition(this.#calls, this.#member, this.#held, reader);
    const { transacted } = this;
    this.#rewinds = new Rewinds({ member: this.#member, held: this.#held, reader, transacted, ports: deps.ports });
    this.#revocations = new Revocations({
      timeoutMs: settings.revocationTimeoutMs,
      timers: deps.ports.timers,
      reader,
      places: this.#places,
      commits: this.#commits,
      transacted,
      isHeld: (entry) => this.#isHeld(entry),
      isAssigned: (ref) => this.#wanted.has(nameOf(ref)),
      announce: (revoked) => this.events.emit('rebalance', { assigned: [], revoked }),
      commit: (entries) => this.#commitAtLast(entries, this.#leaving.signal),
      release: (entries, overdue) => this.#release(entries, overdue),
      onFailed: (error) => this.#fail(error),
    });
    this.#ready.promise.catch(() => undefined); // The reader also reports the error to the application.
    reader.expectsMore = () => [...this.#held.values()].some(({ progress }) => progress === undefined);
    reader.followGroup({
      isTopicLost: (error) => this.#isTopicLost(error),
      onGone: ({ topic }) => void this.#lookAtTopic(topic),
    });
  }

  get member(): GroupMemberRef | undefined {
    return this.#member.ref;
  }

  get closeTimeoutMs(): number {
    return this.#settings.closeTimeoutMs;
  }

  async start(): Promise<void> {
    const { signal } = this.#reader;
    signal.addEventListener('abort', () => this.#ready.reject(cancelled(signal.reason)), { once: true });
    if (this.#until === 'end') await this.#checkTopics();
    if (signal.aborted) throw cancelled(signal.reason);
    this.#ticking = this.#deps.ports.timers.every(this.#settings.commitIntervalMs, () => void this.#tick());
    this.#member.start();
    await this.#ready.promise;
  }

  /** Throws TOPIC_NOT_FOUND for a missing topic, for which a consumer with `until: 'end'` would wait forever. */
  async #checkTopics(): Promise<void> {
    const { metadata } = this.#deps;
    const looks = this.#settings.topics.map((name) => metadata.refresh(name, this.#reader.bounds()));
    for (const look of await Promise.allSettled(looks)) {
      // Other errors are ignored, because the member itself waits for an unreachable cluster.
      if (look.status === 'rejected' && isGone(toClientError(look.reason))) throw look.reason;
    }
  }

  interrupt(reason: DomainError): void {
    for (const { progress } of this.#held.values()) progress?.interrupt(reason);
  }

  async idle(): Promise<void> {
    await this.running;
    await this.transacted.ended();
  }

  async close(expired: DomainError | undefined): Promise<void> {
    const { leaveTimeoutMs: timeoutMs } = this.#settings;
    this.#leaving.abort();
    this.#revocations.close();
    this.#ticking?.cancel();
    if (expired !== undefined) for (const { progress } of this.#held.values()) progress?.abandon(expired);
    try {
      await this.#rewinds.settled({ timeoutMs }).catch(() => undefined);
      await this.#commitDue({ timeoutMs });
    } catch {
      // The records are redelivered, which at-least-once delivery allows.
    }
    await this.#member.leave();
    this.interrupt(cancelled(this.#reader.signal.reason));
  }

  checkSeek(progress: PartitionProgress, offset: number, topicId: string | undefined): void {
    this.history.checkSeek(progress, offset, topicId);
  }

  noteSeek(progress: PartitionProgress): void {
    this.#rewinds.note(progress);
  }

  /**
   * Commits all delivered records, or the given offsets. Throws STALE_EPOCH if the member no longer owns one of the
   * partitions, whose records are then redelivered.
   */
  async commit(offsets?: readonly PartitionOffset[]): Promise<void> {
    this.#commits.checkLost();
    const named = offsets?.map((entry) => this.history.identify(entry));
    await this.#rewinds.settled(this.#bounds);
    if (named !== undefined) return await this.#commits.named(this.#bounds, named);
    this.#settle(this.#held.values());
    await this.#commits.settled(this.#bounds);
  }

  /**
   * Commits the processed records of these partitions, however long that takes. If a partition has gone to another
   * member, its records are redelivered, and `stale` reports that.
   */
  async commitProcessed(partitions: readonly PartitionRef[]): Promise<void> {
    const entries = [...new Set(partitions.map(nameOf))].flatMap((name) => this.#held.get(name) ?? []);
    this.#settle(entries);
    await this.#commitAtLast(entries, this.#reader.signal);
  }

  /** Marks all delivered records as processed, unless `run` is tracking them individually. */
  #settle(entries: Iterable<HeldPartition>): void {
    if (this.running === undefined) for (const { progress } of entries) progress?.settle();
  }

  /**
   * Whether the error means that the coordinator is about to revoke the topic: it was deleted, or it matches the
   * pattern and may no longer be read. The member continues with its other topics.
   */
  #isTopicLost(error: DomainError): boolean {
    return isGone(error) || (error.code === 'UNAUTHORIZED' && this.#settings.topicPattern !== '');
  }

  #onMissingTopics(group: string, topics: readonly string[]): void {
    this.#places.noteMissing(topics);
    // A member that reads to the end does not wait for topics.
    if (this.#until === 'end') return;
    const names = topics.map((topic) => `"${topic}"`).join(', ');
    const subject = topics.length === 1 ? `topic ${names}, which does` : `topics ${names}, which do`;
    console.warn(`fleetmq: group "${group}" is waiting for ${subject} not exist`);
  }

  #onAssignment(partitions: readonly PartitionRef[]): void {
    if (this.#leaving.signal.aborted) return;
    this.#wanted = new Set(partitions.map(nameOf));
    this.#places.noteAssignment(partitions);
    const leaving = [...this.#held.values()].filter(
      ({ ref, isLeaving }) => !isLeaving && !this.#wanted.has(nameOf(ref)),
    );
    this.#revocations.revoke(leaving);
    this.#take(partitions.filter((ref) => !this.#held.has(nameOf(ref))));
    const placed = Promise.all([...this.#held.values()].map((entry) => entry.placed));
    void placed.then(() => this.#ready.resolve());
  }

  #take(partitions: readonly PartitionRef[]): void {
    const entries = partitions.map((ref): HeldPartition => {
      const place = { placed: Promise.resolve(), progress: undefined, begin: -1, committed: -1, named: -1 };
      return { ref, ...place, isLeaving: false, isRefused: false };
    });
    if (entries.length === 0) return;
    for (const entry of entries) this.#held.set(nameOf(entry.ref), entry);
    if (this.#reader.signal.aborted) return;
    const placed = this.#place(entries).catch((error: unknown) => this.#fail(error));
    for (const entry of entries) entry.placed = placed;
  }

  /**
   * Finds the start offsets. It retries while the cluster is unreachable or a partition is not found, which means that
   * the group is about to revoke it or a server does not know of it yet.
   */
  async #place(entries: readonly HeldPartition[]): Promise<void> {
    const { clock, timers } = this.#deps.ports;
    const sinceMs = clock.monotonicMs();
    let hasGone = false;
    for (;;) {
      // A revoked partition also needs a start offset, or its next owner would mistake it for a new partition.
      const wanted = entries.filter(
        (entry) => this.#isHeld(entry) && entry.progress === undefined && !(entry.isLeaving && hasGone),
      );
      if (wanted.length === 0) return;
      try {
        return await this.#begin(wanted);
      } catch (thrown) {
        const error = toClientError(thrown);
        const isLost = this.#isTopicLost(error);
        hasGone ||= isLost;
        const leftMs = outageLeftMs(this.#deps.ports, sinceMs, this.#settings.unavailableTimeoutMs);
        if (!(isLost || error.retriable) || leftMs <= 0) throw error;
        this.#member.beat();
        await sleep(goneRetryMs, timers, this.#reader.signal);
      }
    }
  }

  async #begin(entries: readonly HeldPartition[]): Promise<void> {
    const { unavailableTimeoutMs: retryMs = unavailableMsDefault } = this.#settings;
    // `#place` retries. A request into a dead network must not use up much of an unlimited timeout.
    const isLimited =
      Number.isFinite(retryMs) && (this.#settings.unavailableTimeoutMs !== undefined || !this.#deps.ports.network);
    const bounds = this.#reader.bounds(isLimited ? { timeoutMs: retryMs } : {});
    const refs = entries.map(({ ref }) => ref);
    this.#reader.expect(refs);
    const places = await this.#places.of(refs, bounds);
    const targets = places.map((place, index) => ({ ...place, entry: entries[index] as HeldPartition }));
    const commits: Promise<void>[] = [];
    // The retries keep these positions. Once the other partitions are committed, a late one would look newly added.
    await startByLeader(this.#deps.metadata, targets, {
      signal: bounds.signal,
      retryMs,
      isWanted: ({ entry }) => this.#isHeld(entry),
      lookUp: (asked, signal) => this.#lookUp(asked, signal),
      start: (found, isPartial) => {
        const committed = this.#startAt(found);
        commits.push(committed);
        for (const { entry } of found) entry.placed = committed;
        if (isPartial) void committed.then(this.#reader.partlyStarted.resolve);
      },
    });
    await Promise.all(commits);
  }

  async #lookUp(targets: readonly Target[], signal: AbortSignal): Promise<Start[]> {
    const resolve = (asked: readonly Placed[]): Promise<Offset[]> => this.#reader.resolve(asked, { signal });
    const starts = await this.#finished.startsOf(targets, resolve);
    const ends = this.#until === 'end' ? await resolve(targets.map((each) => ({ ...each, position: 'latest' }))) : [];
    return targets.map((target, index) => ({ ...target, start: starts[index] as number, end: ends[index] }));
  }

  async #startAt(found: readonly Start[]): Promise<void> {
    const placed = found.flatMap(({ entry, topic, topicId, partition, position, committed, start, end }) => {
      if (!this.#isHeld(entry)) return [];
      const progress = new PartitionProgress(topic, partition, start, originOf(position), topicId);
      progress.end = end;
      entry.progress = progress;
      this.history.note(progress);
      entry.begin = committed < 0 ? progress.position : -1;
      entry.committed = committed;
      if (entry.isLeaving) progress.stop();
      else this.#reader.add(progress);
      return entry;
    });
    if (placed.length === 0) return;
    const read = placed.filter(({ isLeaving }) => !isLeaving);
    this.#reader.noteEnds(read.map(({ progress }) => progress as PartitionProgress));
    if (read.length > 0) this.#tell('rebalance', { assigned: read.map(({ ref }) => ref), revoked: [] });
    // This commits the group's start offsets. If it fails, a later commit includes them.
    await this.#commitDue(this.#bounds, placed).catch(() => undefined);
  }

  /** Called when a partition was not found. If its topic was recreated, the member restarts the topic's partitions. */
  async #lookAtTopic(topic: string): Promise<void> {
    const old = [...this.#held.values()].filter(({ ref, progress }) => ref.topic === topic && progress !== undefined);
    if (this.#isLookingAtTopics || old.length === 0) return;
    this.#isLookingAtTopics = true;
    try {
      const [now] = await this.#calls.committed([(old[0] as HeldPartition).ref], 'uncommitted', this.#reader.bounds());
      const isOld = (entry: HeldPartition): boolean =>
        this.#isHeld(entry) && !entry.isLeaving && now !== undefined && entry.progress?.topicId !== now.topicId;
      if (now?.topicId !== '') this.#takeAnew(old.filter(isOld));
    } catch {
      // The next fetch attempt repeats the lookup.
    } finally {
      this.#isLookingAtTopics = false;
    }
  }

  #takeAnew(entries: readonly HeldPartition[]): void {
    this.#reader.remove(entries.map(({ progress }) => progress as PartitionProgress));
    for (const { ref, progress } of entries) {
      this.#held.delete(nameOf(ref));
      progress?.interrupt(new DomainError('TOPIC_NOT_FOUND', `topic ${ref.topic} was deleted and recreated`));
    }
    this.#take(entries.map(({ ref }) => ref));
  }

  /** Gives revoked partitions back to the group. `overdue` is present if the application had not finished with them. */
  #release(entries: readonly HeldPartition[], overdue: DomainError | undefined): void {
    const held = entries.filter((entry) => this.#isHeld(entry));
    // `close` commits the partitions that are still held, and then leaves.
    if (held.length === 0 || this.#leaving.signal.aborted) return;
    this.transacted.noteGone(held);
    for (const { ref, progress } of held) {
      this.#held.delete(nameOf(ref));
      progress?.interrupt(new DomainError('CANCELLED', `the group revoked ${nameOf(ref)}`));
      // The group may have assigned it back in the meantime.
      if (this.#wanted.has(nameOf(ref))) this.#take([ref]);
      else this.#member.giveUp(ref);
    }
    // The reader may have been waiting only for these partitions to start.
    this.#reader.noteEnds([...this.#reader.partitions]);
    if (overdue !== undefined) this.#tell('stale', { lost: held.map(({ ref }) => ref), error: overdue });
  }

  /** Commits the offsets that need no explicit `commit()` from the application. */
  #commitDue(bounds: CallBounds, entries?: readonly HeldPartition[]): Promise<void> {
    const { commit } = this.#settings;
    if (commit === 'manual') return this.#commits.withoutRecords(bounds, entries);
    return this.#commits.settled(bounds, entries);
  }

  /** Retries until the commit succeeds, the partitions belong to another member, or `signal` aborts. */
  async #commitAtLast(entries: readonly HeldPartition[], signal: AbortSignal): Promise<void> {
    const { random, timers } = this.#deps.ports;
    for (let attempt = 1; !signal.aborted; attempt++) {
      try {
        return await this.#commitDue(this.#bounds, entries);
      } catch (thrown) {
        const error = toClientError(thrown);
        if (error.code === 'STALE_EPOCH') return;
        if (!error.retriable) throw error;
        // A per-partition error returns without any backoff, so the delay is added here.
        await pause(timers, retryDelayMs(attempt, error, random), signal);
      }
    }
  }

  #onLost(error: DomainError): void {
    const lost = [...this.#held.values()];
    this.#held.clear();
    this.#wanted = new Set();
    this.#commits.noteLost(lost, error);
    if (this.#settings.commit !== 'manual') this.#finished.noteLost(lost);
    this.transacted.noteGone(lost);
    this.#reader.remove(lost.flatMap(({ progress }) => (progress?.isStopped === false ? progress : [])));
    for (const { progress } of lost) progress?.abandon(error);
    this.#tell('stale', { lost: lost.map(({ ref }) => ref), error });
  }

  /** Emits an event without awaiting the listeners, because they may be waiting for the consumer. */
  #tell<Name extends keyof GroupEvents>(name: Name, ...args: GroupArguments[Name]): void {
    this.events.emit(name, ...args).catch((thrown: unknown) => this.#fail(thrown));
  }

  async #tick(): Promise<void> {
    if (this.#isCommitting) return;
    this.#isCommitting = true;
    try {
      await this.#commitDue(this.#bounds);
      if (this.#until === 'end') await this.#finishIfAllAreGone();
      void this.#tellLag();
    } catch (thrown) {
      const error = toClientError(thrown);
      if (!error.retriable && !this.#reader.signal.aborted) this.#fail(error);
    } finally {
      this.#isCommitting = false;
    }
  }

  /** Runs separately from the commits, which must not wait for unresponsive leaders. */
  async #tellLag(): Promise<void> {
    if (this.#isMeasuring || !this.events.hasListeners('lag')) return;
    this.#isMeasuring = true;
    await this.#reader.askEnds().catch(() => undefined); // The last known end offsets are used instead.
    this.#isMeasuring = false;
    if (this.#reader.signal.aborted) return;
    const partitions = [...this.#reader.partitions].map(({ topic, partition, lag }) => ({ topic, partition, lag }));
    const total = partitions.reduce((sum, { lag }) => sum + lag, 0);
    this.#tell('lag', { total, partitions });
  }

  /**
   * With `until: 'end'`, a member without partitions stands by to take over from the others. It finishes if no member
   * has any, because no topic matches or the last one was deleted.
   */
  async #finishIfAllAreGone(): Promise<void> {
    const hasNothing = (): boolean => this.#held.size === 0 && this.member !== undefined;
    if (hasNothing() && (await this.#calls.isWithoutPartitions(this.#bounds)) && hasNothing()) this.#reader.finish();
  }

  #isHeld(entry: HeldPartition): boolean {
    return this.#held.get(nameOf(entry.ref)) === entry;
  }

  #fail(thrown: unknown): void {
    const error = toClientError(thrown);
    this.#reader.fail(error);
    this.#ready.reject(error);
  }

  get #bounds(): CallBounds {
    return { timeoutMs: this.#reader.bounds().timeoutMs };
  }
}
