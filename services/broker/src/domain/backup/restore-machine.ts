/**
 * Decides what the backup coordinator does next in one restore (services/broker/src/shell/backup/README.md). The shell calls `step` with
 * an event and the current metadata, performs the action that it returns, and reports the result as the next event. The
 * actions run in cycles, each of which polls the partitions' leaders at most once. The transcripts in testdata/restores
 * show whole restores.
 *
 * Only the metadata, the plan and the record of finished steps outlive a coordinator. Its successor builds a new
 * machine from them, and repeats every action unless they show it as done.
 *
 * Invariant: the topics open only after this machine has itself seen every partition reported as done, and has then
 * stored the groups' offsets.
 */
import { assert, DomainError } from '@fleetmq/shared';
import { ProblemSet } from './problem-set.ts';
import type {
  BrokerReport,
  ClusterView,
  CycleEnd,
  PlanOutline,
  PollAction,
  RestoreAction,
  RestoreEvent,
  RestoreStatus,
  StepRecord,
} from './restore-values.ts';

/** The time between two cycles. */
export const restoreCycleMs = 200;
/** The number of polls (5 s) after which a partition is reported as leaderless. A normal failover takes less time. */
const failoverPolls = 5_000 / restoreCycleMs;

export class RestoreMachine {
  readonly #plan: PlanOutline;
  #record: StepRecord;
  /** The actions that have succeeded in the current cycle. */
  readonly #performed = new Set<RestoreAction['kind']>();
  /** The number of restored offsets that each partition last reported, by partition key. */
  readonly #restoredOffsets = new Map<string, number>();
  /** The keys of the partitions that a leader has reported as done. Their records are committed, so they stay done. */
  readonly #done = new Set<string>();
  #problems: ProblemSet;
  #retrying = '';
  #leaderlessPolls = 0;
  /** Whether the next poll must tell the leaders to retry, because the operator has started the restore again. */
  #isRetryWanted = false;
  /** Whether the operator has started the restore again since the latest poll was sent. */
  #isPollOutdated = false;
  #needsBackup = false;

  constructor(plan: PlanOutline, record: StepRecord) {
    this.#plan = plan;
    this.#record = record;
    this.#problems = new ProblemSet(record.skipped);
  }

  /**
   * Whether the restore must still wait for a restore point. The open topics have borrowed (read in place) objects of
   * the source backup, and this cluster's own backup may not refer to its copies of them yet.
   */
  get needsBackup(): boolean {
    return this.#needsBackup;
  }

  get isBlocked(): boolean {
    return this.#problems.size > 0 && !this.#record.partial;
  }

  /** Returns the record that a save action writes. */
  recordWith(change: Partial<StepRecord>): StepRecord {
    return { ...this.#record, ...change, revision: this.#record.revision + 1 };
  }

  /**
   * Returns the actions for an operator's request to start the restore, or to resume a blocked one. The shell performs
   * them before it responds, and reports each to `apply`. Once the first topic exists, cycles do the rest.
   */
  start(partial: boolean, cluster: ClusterView): RestoreAction[] {
    const isRunning = this.#isRunning(cluster);
    if (!isRunning && this.#hasFinished(cluster)) return [];
    const change = { partial: partial || this.#record.partial };
    const [problem] = this.#plan.problems;
    if (problem !== undefined && !change.partial) {
      const text = `the backup is incomplete (${problem.topic}-${problem.partition}: ${problem.reason}), so only a partial restore is possible`;
      throw new DomainError('BACKUP_CORRUPT', text);
    }
    if (isRunning) return [{ kind: 'save-start', change }];

    const taken = this.#plan.topicNames.find((name) => cluster.topicNames.has(name));
    if (taken !== undefined)
      throw new DomainError('TOPIC_ALREADY_EXISTS', `topic ${taken} has been created since the restore was planned`);
    const actions: RestoreAction[] = [
      // A cancelled attempt may have left its `createdVersion` in the record.
      { kind: 'save-start', change: { ...change, createdVersion: 0 } },
      { kind: 'create-first-topic' },
    ];
    // Cycles find a restore by its topics, so one that has only users and ACLs, for example, must finish right away.
    if (this.#plan.topicNames.length === 0)
      actions.push({ kind: 'open-topics' }, { kind: 'save-copied', change: { copied: true } });
    return actions;
  }

  /** Applies an event of a cycle, and returns the cycle's next action or its end. */
  step(event: RestoreEvent, cluster: ClusterView): RestoreAction | CycleEnd {
    this.apply(event, cluster);
    const next = this.#next(cluster);
    const isReady = this.#isFilled(cluster) && this.#performed.has('store-offsets');
    assert(next.kind !== 'open-topics' || isReady, 'a restore would open topics that lack records or offsets');
    return next;
  }

  apply(event: RestoreEvent, cluster: ClusterView): void {
    if (event.kind === 'cycle-started') this.#performed.clear();
    else if (event.kind === 'performed') this.#onPerformed(event.action);
    else if (event.kind === 'polled') this.#onPolled(event.action, event.reports, cluster);
    else this.#retrying = event.reason;
  }

  status(cluster: ClusterView): RestoreStatus {
    let state: RestoreStatus['state'] = this.#hasFinished(cluster) ? 'done' : 'inactive';
    if (this.#isRunning(cluster)) state = this.isBlocked ? 'blocked' : 'running';
    const topicsOpen = cluster.closedPartitions.length === 0 && state !== 'inactive';
    const { totalOffsets } = this.#plan;
    const restoredOffsets =
      topicsOpen || this.#record.copied
        ? totalOffsets - cluster.borrowedOffsets
        : [...this.#restoredOffsets.values()].reduce((sum, each) => sum + each, 0);
    const problems = this.#problems.toArray();
    return { state, topicsOpen, totalOffsets, restoredOffsets, problems, retrying: this.#retrying };
  }

  #next(cluster: ClusterView): RestoreAction | CycleEnd {
    if (cluster.closedPartitions.length > 0) return this.#whileClosed(cluster);
    if (cluster.borrowedOffsets > 0) return this.#whileBorrowing();
    if (this.#needsBackup) return this.#afterBorrowing(cluster);
    return { kind: this.#performed.has('open-topics') || this.#performed.has('back-up') ? 'finished' : 'idle' };
  }

  /** Creates the topics, has the leaders fill them, stores the groups' offsets, and opens the topics. */
  #whileClosed(cluster: ClusterView): RestoreAction | CycleEnd {
    const { createdVersion } = this.#record;
    if (createdVersion === 0) {
      if (!this.#performed.has('create-topics')) return { kind: 'create-topics' };
      return { kind: 'save-created', change: { createdVersion: cluster.version } };
    }
    // A coordinator whose metadata lags may see only two of three topics, and would open the third one unfinished.
    if (cluster.version < createdVersion) return { kind: 'wait' };
    // The record's `copied` cannot replace the leaders' reports, because it may be left from a cancelled attempt.
    if (!this.#isFilled(cluster)) return this.#pollOnce();
    // Storing the offsets can fail until the operator cancels the restore. It precedes `copied`, which would make the
    // cancelled restore look finished.
    if (!this.#performed.has('store-offsets')) return this.#saveNewSkips() ?? { kind: 'store-offsets' };
    // `copied` is saved even if the record already has it, because after a crash the other brokers may lack that
    // revision.
    if (!this.#performed.has('save-copied'))
      return { kind: 'save-copied', change: { copied: true, skipped: this.#skipped().toArray() } };
    // A deposed coordinator's late request may have created another closed topic, which the next cycle fills.
    if (this.#performed.has('open-topics')) return { kind: 'wait' };
    return { kind: 'open-topics' };
  }

  /**
   * Handles open topics that still borrow objects. Their leaders copy the objects automatically, so the polls only
   * collect problems.
   */
  #whileBorrowing(): RestoreAction | CycleEnd {
    this.#needsBackup = true;
    // The brokers that stored `copied` before the topics opened may all be out of service by now.
    if (!this.#record.copied) return { kind: 'save-copied', change: { copied: true } };
    return this.#pollOnce();
  }

  /** Ends a restore that no longer borrows objects, because they have all been copied or the topics were deleted. */
  #afterBorrowing(cluster: ClusterView): RestoreAction {
    this.#problems = this.#skipped();
    // Until its next complete point, this cluster's own backup still refers to the borrowed objects.
    if (this.#plan.topicNames.some((name) => cluster.topicNames.has(name))) return { kind: 'back-up' };
    return { kind: 'save-cancelled', change: { copied: false } };
  }

  #pollOnce(): RestoreAction | CycleEnd {
    // Skipped offsets are saved before the next poll. If they were borrowed, that poll lets the leader replace them
    // with gaps.
    const save = this.#saveNewSkips();
    if (save !== undefined) return save;
    if (this.#performed.has('poll')) return { kind: 'wait' };
    this.#isPollOutdated = false;
    return { kind: 'poll', partial: this.#record.partial, retry: this.#isRetryWanted };
  }

  /** Returns the action that saves the skipped ranges, or undefined if the record has them all. */
  #saveNewSkips(): RestoreAction | undefined {
    const skipped = this.#skipped();
    if (skipped.size <= this.#record.skipped.length) return undefined;
    return { kind: 'save-skipped', change: { skipped: skipped.toArray() } };
  }

  #onPerformed(action: Exclude<RestoreAction, PollAction>): void {
    if (action.kind === 'save-start') {
      // What blocked the restore no longer counts, but what a partial restore has already skipped still does.
      this.#problems = this.#skipped();
      this.#isRetryWanted = true;
      this.#isPollOutdated = true;
    }
    if (action.kind === 'back-up' || action.kind === 'save-cancelled') {
      this.#needsBackup = false;
      this.#retrying = '';
    }
    if ('change' in action) this.#record = this.recordWith(action.change);
    this.#performed.add(action.kind);
  }

  #onPolled({ partial }: PollAction, reports: readonly BrokerReport[], cluster: ClusterView): void {
    assert(!this.#performed.has('poll'), 'a cycle of a restore polled the leaders twice');
    assert(!partial || this.#record.partial, 'the leaders were told to skip offsets in a restore that is not partial');
    this.#performed.add('poll');
    const partitions = reports.flatMap((report) => report.partitions);
    for (const { key, restoredOffsets, done } of partitions) {
      this.#restoredOffsets.set(key, restoredOffsets);
      if (done) this.#done.add(key);
    }
    // Skipped offsets accumulate, because a new leader does not know what its predecessor skipped.
    const problems = reports.flatMap((report) => report.problems);
    if (partial) for (const problem of problems) this.#problems.add(problem);
    // For example, the operator has put a missing object back and resumed the restore while this poll was in flight.
    if (this.#isPollOutdated) return;
    if (!partial) this.#problems = new ProblemSet(problems);
    this.#isRetryWanted = false;
    const failure = reports.find(({ retrying }) => retrying !== '')?.retrying;
    this.#retrying = failure ?? this.#countLeaderless(new Set(partitions.map(({ key }) => key)), cluster);
  }

  /** Counts the consecutive polls in which some partition had no leader. Returns a message once there are too many. */
  #countLeaderless(reported: ReadonlySet<string>, cluster: ClusterView): string {
    const unreported = cluster.closedPartitions.find(({ key }) => !reported.has(key) && !this.#done.has(key));
    const name = this.#needsBackup ? cluster.leaderlessBorrower : unreported?.name;
    this.#leaderlessPolls = name === undefined ? 0 : this.#leaderlessPolls + 1;
    return this.#leaderlessPolls < failoverPolls ? '' : `${name} has no working leader: see "fleetmq cluster health"`;
  }

  /** Returns the skipped ranges, which are all the problems of a partial restore. Any other restore skips nothing. */
  #skipped(): ProblemSet {
    return this.#record.partial ? this.#problems : new ProblemSet();
  }

  #isFilled({ closedPartitions }: ClusterView): boolean {
    return closedPartitions.every(({ key }) => this.#done.has(key));
  }

  #isRunning({ closedPartitions, borrowedOffsets }: ClusterView): boolean {
    return closedPartitions.length > 0 || borrowedOffsets > 0 || this.#needsBackup;
  }

  /**
   * Also checks the topics' `restoredBy` mark, because the brokers with the newest record may all be out of service.
   */
  #hasFinished({ isMarkedRestored }: ClusterView): boolean {
    return this.#record.copied || isMarkedRestored;
  }
}
