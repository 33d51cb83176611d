/**
 * Runs the commands of the transcripts in testdata/restores against a `RestoreMachine` and a model of a cluster. Each
 * topic has one partition with 10 offsets. The model fails the test if a topic opens before all topics exist, all of
 * their records are committed and the groups' offsets are stored.
 *
 *   plan topics=(a,b) [borrowed=N] [incomplete]   Plans a restore into an empty cluster.
 *   start [partial]                               Sends the operator's request.
 *   cycle [times=N] [until=ACTION] [fail=ACTION]  Runs a cycle, and prints its actions. `until` pauses the cycle once that
 *                                                 action has taken effect, and before the machine learns of it.
 *   continue                                      Continues a paused cycle, even if its coordinator has been replaced.
 *   replace [revision=N] [lag=N]                  Replaces the coordinator. The new one may find an older record, and may
 *                                                 not see the last N topics yet.
 *   log TOPIC [end=N] [committed=N] [leader=N] [lost=N] [borrowed=N]   Changes a partition. Leader 0 means none.
 *   create TOPIC, delete TOPIC..., catch-up, status
 *   replace-everywhere                            Runs the whole restore once for each of its actions, and replaces the
 *                                                 coordinator after that action. It prints what the successor does.
 */
import assert from 'node:assert/strict';
import { isDomainError } from '@fleetmq/shared';
import type { Command } from '@fleetmq/shared/transcript';
import type { Problem } from '../problem-set.ts';
import { RestoreMachine } from '../restore-machine.ts';
import { fillProgress } from '../restore-progress.ts';
import type {
  BrokerReport,
  ClusterView,
  PlanOutline,
  RestoreAction,
  RestoreEvent,
  StepRecord,
} from '../restore-values.ts';

interface Topic {
  state: 'closed' | 'restored' | 'other';
  readonly key: string;
  leader: number;
  end: number;
  committed: number;
  borrowed: number;
  /** The offset that the backup has lost, or 0. */
  lost: number;
  hasOffsets: boolean;
}

const endOffset = 10;
const noRecord: StepRecord = { partial: false, createdVersion: 0, copied: false, skipped: [], revision: 0 };
const lostAt = (topic: string, offset: number): Problem => ({
  topic,
  partition: 0,
  startOffset: offset,
  endOffset: offset + 1,
  reason: 'an object is missing',
});

/** Everything that outlives a coordinator. */
class Cluster {
  readonly plan: PlanOutline;
  readonly topics = new Map<string, Topic>();
  readonly records = [noRecord];
  /** The number of the newest topics that the coordinator does not see yet. */
  lag = 0;
  readonly #borrowed: number;
  #version = 1;

  constructor(plan: PlanOutline, borrowed: number) {
    this.plan = plan;
    this.#borrowed = borrowed;
  }

  get view(): ClusterView {
    const topics = [...this.topics].slice(0, this.topics.size - this.lag).map(([name, topic]) => ({ ...topic, name }));
    const closed = topics.filter(({ state }) => state === 'closed');
    const leaderless = topics.find(({ leader, borrowed }) => leader === 0 && borrowed > 0);
    return {
      version: this.#version - this.lag,
      topicNames: new Set(topics.map(({ name }) => name)),
      closedPartitions: closed.map(({ key, name }) => ({ key, name: `${name}-0` })),
      borrowedOffsets: topics.reduce((sum, { borrowed }) => sum + borrowed, 0),
      leaderlessBorrower: leaderless && `${leaderless.name}-0`,
      isMarkedRestored: topics.some(({ state }) => state === 'restored'),
    };
  }

  create(name: string, state: Topic['state']): void {
    if (this.topics.has(name)) return;
    const key = `${name}@${++this.#version}`;
    this.topics.set(name, {
      state,
      key,
      leader: 1,
      end: 0,
      committed: 0,
      borrowed: this.#borrowed,
      lost: 0,
      hasOffsets: false,
    });
  }

  perform(action: RestoreAction, machine: RestoreMachine): RestoreEvent {
    const { topicNames } = this.plan;
    if (action.kind === 'poll') return { kind: 'polled', action, reports: this.#reports() };
    if ('change' in action) this.records.push(machine.recordWith(action.change));
    if (action.kind === 'create-first-topic') for (const name of topicNames.slice(0, 1)) this.create(name, 'closed');
    if (action.kind === 'create-topics') for (const name of topicNames) this.create(name, 'closed');
    if (action.kind === 'store-offsets') for (const topic of this.topics.values()) topic.hasOffsets = true;
    if (action.kind === 'open-topics') this.#open();
    return { kind: 'performed', action };
  }

  #open(): void {
    assert.ok(this.records.some(({ createdVersion }) => createdVersion > 0) || this.plan.topicNames.length === 0);
    for (const [name, topic] of this.topics) {
      if (topic.state !== 'closed') continue;
      assert.ok(topic.committed >= endOffset && topic.hasOffsets, `topic ${name} was opened unfinished`);
      topic.state = 'restored';
    }
  }

  #reports(): BrokerReport[] {
    const led = [...this.topics].filter(([, { leader }]) => leader !== 0);
    return led.map(([name, { state, key, end, committed, lost }]) => {
      const log = { startOffset: 0, endOffset: end, highWatermark: committed, hasOpenTransaction: false };
      const { stage, restoredOffsets } = fillProgress({ startOffset: 0, endOffset }, log);
      const partitions = state === 'closed' ? [{ key, restoredOffsets, done: stage === 'done' }] : [];
      return { partitions, problems: lost === 0 ? [] : [lostAt(name, lost)], retrying: '' };
    });
  }
}

export class RestoreTranscript {
  #createCluster!: () => Cluster;
  #cluster!: Cluster;
  #machine!: RestoreMachine;
  #paused: { readonly machine: RestoreMachine; readonly event: RestoreEvent } | undefined;

  run({ name, args }: Command): string {
    const given = new Map(args.map(({ key, values }) => [key, values]));
    const text = (key: string): string | undefined => given.get(key)?.[0];
    const [topic = ''] = given.keys();
    switch (name) {
      case 'start':
        return this.#start(given.has('partial'));
      case 'cycle':
        for (let count = Number(text('times') ?? 1); count > 1; count--) this.#cycle({ kind: 'cycle-started' });
        return this.#cycle({ kind: 'cycle-started' }, text('until'), text('fail'));
      case 'continue':
        assert.ok(this.#paused, 'no cycle is paused');
        return this.#cycle(this.#paused.event, undefined, undefined, this.#paused.machine);
      case 'status':
        return this.#status();
      case 'replace-everywhere':
        return this.#replaceEverywhere();
      case 'plan':
        this.#plan(given.get('topics') ?? [], Number(text('borrowed') ?? 0), given.has('incomplete'));
        break;
      case 'replace':
        this.#cluster.lag = Number(text('lag') ?? 0);
        this.#replace(Number(text('revision') ?? -1));
        break;
      case 'catch-up':
        this.#cluster.lag = 0;
        break;
      case 'log':
        for (const { key, values } of args.slice(1))
          Object.assign(this.#cluster.topics.get(topic) as Topic, { [key]: Number(values[0]) });
        break;
      case 'create':
        this.#cluster.create(topic, 'other');
        break;
      case 'delete':
        for (const each of given.keys()) this.#cluster.topics.delete(each);
        break;
      default:
        assert.fail(`unknown command ${name}`);
    }
    return 'ok';
  }

  #plan(topicNames: readonly string[], borrowed: number, isIncomplete: boolean): void {
    const problems = isIncomplete ? [lostAt(topicNames[0] ?? '', 4)] : [];
    this.#createCluster = () =>
      new Cluster({ topicNames, totalOffsets: topicNames.length * endOffset, problems }, borrowed);
    this.#cluster = this.#createCluster();
    this.#replace(-1);
  }

  #replace(revision: number): void {
    this.#machine = new RestoreMachine(this.#cluster.plan, this.#cluster.records.at(revision) as StepRecord);
  }

  #start(partial: boolean): string {
    try {
      const actions = this.#machine.start(partial, this.#cluster.view);
      for (const action of actions)
        this.#machine.apply(this.#cluster.perform(action, this.#machine), this.#cluster.view);
      return actions.map(format).join('\n') || 'nothing to do';
    } catch (error) {
      if (!isDomainError(error)) throw error;
      return `${error.code}: ${error.message}`;
    }
  }

  #cycle(first: RestoreEvent, until?: string, fail?: string, machine = this.#machine): string {
    const lines: string[] = [];
    for (let event = first; lines.length < 20;) {
      const next = machine.step(event, this.#cluster.view);
      if (next.kind === 'wait' || next.kind === 'finished' || next.kind === 'idle')
        return [...lines, `=> ${next.kind}`].join('\n');
      lines.push(format(next));
      if (next.kind === fail) {
        machine.apply({ kind: 'failed', reason: `${fail} failed` }, this.#cluster.view);
        return [...lines, '=> failed'].join('\n');
      }
      event = this.#cluster.perform(next, machine);
      if (next.kind === until) this.#paused = { machine, event };
      if (next.kind === until) return [...lines, '=> paused'].join('\n');
    }
    assert.fail(`the cycle does not end: ${lines.join(', ')}`);
  }

  #status(): string {
    const { state, topicsOpen, restoredOffsets, totalOffsets, problems, retrying } = this.#machine.status(
      this.#cluster.view,
    );
    const parts = [state, topicsOpen ? 'open' : 'not open', `${restoredOffsets} of ${totalOffsets} offsets`];
    if (problems.length > 0) parts.push(`lost ${formatProblems(problems)}`);
    if (retrying !== '') parts.push(`retrying: ${retrying}`);
    return parts.join(', ');
  }

  /** Each run is repeated with every older revision of the record, and must then finish too. */
  #replaceEverywhere(): string {
    this.#cluster = this.#createCluster();
    const lines = this.#drive(-1).map((kind, index) => {
      const takeOver = (revision: number): string[] => {
        this.#cluster = this.#createCluster();
        this.#drive(-1, index + 1);
        const actions = this.#drive(Math.min(revision, this.#cluster.records.length - 1));
        assert.match(this.#status(), /^done, open/);
        assert.deepEqual([...this.#cluster.topics.keys()], this.#cluster.plan.topicNames);
        return actions;
      };
      for (const revision of [0, 1, 2]) takeOver(revision);
      return `after ${kind}: ${takeOver(-1).join(', ') || 'nothing'}`;
    });
    return lines.join('\n');
  }

  /** Has a new coordinator perform up to `countMax` actions. The leaders finish their current work after each poll. */
  #drive(revision: number, countMax = 30): string[] {
    this.#replace(revision);
    const cluster = this.#cluster;
    const machine = this.#machine;
    const kinds: string[] = [];
    const requested = machine.status(cluster.view).state === 'inactive' ? machine.start(false, cluster.view) : [];
    for (const action of requested.slice(0, countMax)) {
      machine.apply(cluster.perform(action, machine), cluster.view);
      kinds.push(action.kind);
    }
    let event: RestoreEvent = { kind: 'cycle-started' };
    for (let steps = 0; kinds.length < countMax && steps < 100; steps++) {
      const next = machine.step(event, cluster.view);
      if (next.kind === 'finished' || next.kind === 'idle') break;
      event = next.kind === 'wait' ? { kind: 'cycle-started' } : cluster.perform(next, machine);
      if (next.kind !== 'wait') kinds.push(next.kind);
      if (next.kind !== 'poll') continue;
      for (const topic of cluster.topics.values())
        Object.assign(topic, topic.state === 'closed' ? { end: endOffset, committed: endOffset } : { borrowed: 0 });
    }
    return kinds;
  }
}

function format({ kind, ...rest }: RestoreAction): string {
  const fields = Object.entries('change' in rest ? rest.change : rest).flatMap(([name, value]) => {
    if (Array.isArray(value)) return value.length === 0 ? [] : `${name}=(${formatProblems(value)})`;
    return kind === 'poll' && value === false ? [] : `${name}=${value}`;
  });
  return [kind, ...fields].join(' ');
}

function formatProblems(problems: readonly Problem[]): string {
  return problems.map(({ topic, startOffset }) => `${topic}-0@${startOffset}`).join(' ');
}
