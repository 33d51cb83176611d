import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { groupsTopic, supportedFeatures } from '@fleetmq/metadata';
import { DomainError, type LogIndex, seededRandom, type Term } from '@fleetmq/shared';
import { nodeClock, nodeTimers } from '@fleetmq/shared/node';
import { HandClock } from '@fleetmq/shared/testing';
import type { CreateTopic, MetadataCommand } from '../../domain/commands.ts';
import { defaultPlanLimits } from '../../domain/planning/plan.ts';
import { id, Machine, topicId, topicOn } from '../../testing/machine.ts';
import { LeadershipState } from '../raft/leadership.ts';
import { LinearReads } from '../raft/linear-reads.ts';
import { Proposals } from '../raft/propose.ts';
import { CapacityGuard } from './capacity-guard.ts';
import { LeaderView } from './leader-view.ts';
import { TopicAdmin } from './topic-admin.ts';

const term = 5 as Term;
const call = { signal: new AbortController().signal, validateOnly: false };
const hasCode = (code: string) => (error: unknown) => error instanceof DomainError && error.code === code;

/** A leader with the topic `topic-1`. Its reads wait until the test confirms them or deposes it. */
class Fixture {
  readonly machine = Machine.with(1);
  readonly leadership = new LeadershipState(new Map(), { role: 'StateLeader', leaderId: 1, term });
  readonly #contexts: Uint8Array[] = [];
  readonly #reads = new LinearReads({
    driver: {
      readIndex: (context) => {
        this.#contexts.push(context);
        return undefined;
      },
    },
    leadership: this.leadership,
    appliedIndex: () => this.machine.index as LogIndex,
    timers: nodeTimers,
    timeoutMs: 10_000,
  });
  readonly topics: TopicAdmin;
  readonly proposals: Proposals;
  proposed = 0;

  readonly commands: MetadataCommand[] = [];

  readonly capacity: CapacityGuard;
  readonly time = new HandClock();

  constructor({ topicsMax = 100, hasHeartbeat = true } = {}) {
    this.leadership.applied(term);
    this.proposals = new Proposals({
      featuresInUse: () => supportedFeatures,
      driver: { propose: () => ({ index: (100 + this.proposed++) as LogIndex, term }) },
      leadership: this.leadership,
      clock: nodeClock,
      timers: nodeTimers,
      pendingMax: 10,
      timeoutMs: 10_000,
      commandBytesMax: 10_000,
      refusal: (command) => void this.commands.push(command),
    });
    const leader = new LeaderView({ image: () => this.machine.image, leadership: this.leadership, reads: this.#reads });
    const { proposals, time } = this;
    this.capacity = new CapacityGuard({ leader, proposals, timers: time.timers, topicsMax, partitionsMax: 100 });
    if (hasHeartbeat) this.capacity.onHeartbeat({ brokerId: id(1) });
    this.topics = new TopicAdmin({
      leader,
      capacity: this.capacity,
      appliedIndex: () => this.machine.index as LogIndex,
      proposals: this.proposals,
      random: seededRandom(1),
      limits: defaultPlanLimits,
    });
  }

  get waiting(): number {
    return this.#contexts.length;
  }

  confirm(): void {
    for (const context of this.#contexts.splice(0)) this.#reads.confirmed({ index: 1 as LogIndex, context });
  }

  /** Applies the proposal with this number, or replaces it with another entry, and then confirms the reads. */
  async commit(number: number, isLost = false): Promise<void> {
    await new Promise(setImmediate);
    const outcome = isLost ? undefined : { events: [], result: this.machine.do(this.commands[number]) };
    this.proposals.settle({ index: (100 + number) as LogIndex, term }, outcome);
    await new Promise(setImmediate);
    this.confirm();
  }

  depose(): void {
    this.leadership.update({ role: 'StateFollower', leaderId: 2, term: 6 as Term });
  }
}

/** Every request that a leader may reject because of the topics that it knows. */
const refused: readonly (readonly [string, string, (topics: TopicAdmin) => Promise<unknown>])[] = [
  ['a creation', 'TOPIC_ALREADY_EXISTS', (topics) => topics.create(creation('topic-1'), call)],
  ['a deletion', 'TOPIC_NOT_FOUND', (topics) => topics.delete({ name: 'absent', topicId: undefined }, call.signal)],
  [
    'a deletion by ID',
    'TOPIC_NOT_FOUND',
    (topics) => topics.delete({ name: 'topic-1', topicId: 'other' }, call.signal),
  ],
  ['settings', 'TOPIC_NOT_FOUND', (topics) => topics.alterTopicConfig({ name: 'absent', ...noChange }, call)],
  ['more partitions', 'TOPIC_NOT_FOUND', (topics) => topics.addPartitions(growth('absent', 2), call)],
  ['an unchanged partition count', 'INVALID_REQUEST', (topics) => topics.addPartitions(growth('topic-1', 1), call)],
];
const noChange = { set: new Map<string, string>(), remove: [] };
const growth = (name: string, totalCount: number) => ({ name, totalCount, assignments: [] });
const creation = (name: string, requestId = '') => ({
  requestId,
  name,
  partitionCount: 1,
  replicationFactor: 1,
  config: new Map<string, string>(),
  assignments: [],
});

describe('refused topic requests', () => {
  for (const [what, code, ask] of refused) {
    test(`${what}: refused once a quorum has confirmed the metadata`, async () => {
      const fixture = new Fixture();
      const asked = ask(fixture.topics);
      assert.equal(fixture.waiting, 1);
      fixture.confirm();
      await assert.rejects(asked, hasCode(code));
      assert.equal(fixture.proposed, 0);
    });

    test(`${what}: a deposed leader does not refuse it based on stale metadata`, async () => {
      const fixture = new Fixture();
      const asked = ask(fixture.topics);
      fixture.depose();
      await assert.rejects(asked, hasCode('NOT_LEADER'));
    });
  }

  test('a valid request does not wait for confirmation, and one that the confirmed metadata allows is proposed', async () => {
    const fixture = new Fixture();
    const done = fixture.topics.delete({ name: 'topic-1', topicId: undefined }, call.signal);
    const late = fixture.topics.delete({ name: 'late', topicId: undefined }, call.signal);
    await new Promise(setImmediate);
    assert.deepEqual([fixture.waiting, fixture.proposed], [1, 1]);
    fixture.machine.do(topicOn([1], 2, 'late'));
    fixture.confirm();
    await new Promise(setImmediate);
    assert.equal(fixture.proposed, 2);
    fixture.depose();
    await Promise.all([done, late].map((each) => assert.rejects(each, hasCode('TIMEOUT'))));
  });
});

test('internal topics cannot be deleted or given more partitions', async () => {
  const fixture = new Fixture();
  const { topics, machine } = fixture;
  machine.do({ ...topicOn([1], 2, groupsTopic), internal: true } as CreateTopic);
  const asked = [
    topics.delete({ name: groupsTopic, topicId: undefined }, call.signal),
    topics.addPartitions(growth(groupsTopic, 2), call),
  ];
  fixture.confirm();
  for (const each of [...asked, topics.deleteByIds([topicId(2)], call.signal)]) {
    await assert.rejects(each, hasCode('UNAUTHORIZED'));
  }
  assert.equal(fixture.proposed, 0);
});

test('a dry run of a cluster settings change returns the resulting settings and changes nothing', async () => {
  const fixture = new Fixture();
  const { topics, machine } = fixture;
  const set = new Map([['retention.ms', '60000']]);
  const asked = topics.alterClusterConfig({ set, remove: [] }, { ...call, validateOnly: true });
  fixture.confirm();
  assert.deepEqual((await asked).cluster.config, set);
  assert.deepEqual([machine.image.cluster.config.size, fixture.proposed], [0, 0]);
});

describe('a topic creation that is retried after a lost response', () => {
  // The IDs of this machine's topics start with this prefix.
  const requestId = '0'.repeat(16);

  test('returns the topic that it created, whether the duplicate is detected before or after the proposal', async () => {
    const fixture = new Fixture();
    const seen = fixture.topics.create(creation('topic-1', requestId), call);
    fixture.confirm();
    assert.equal((await seen).topic.name, 'topic-1');
    assert.equal(fixture.proposed, 0);
    const found = fixture.topics.create(creation('late', requestId), call);
    await new Promise(setImmediate);
    fixture.machine.do(topicOn([1], 2, 'late'));
    const error = new DomainError('TOPIC_ALREADY_EXISTS', 'topic late exists already');
    fixture.proposals.settle({ index: 100 as LogIndex, term }, { events: [], error });
    assert.equal((await found).topic.name, 'late');
  });

  test('is refused if another request created the topic, or if it has no request ID', async () => {
    const fixture = new Fixture();
    for (const other of ['', 'f'.repeat(16)]) {
      const asked = fixture.topics.create(creation('topic-1', other), call);
      fixture.confirm();
      await assert.rejects(asked, hasCode('TOPIC_ALREADY_EXISTS'));
    }
    await assert.rejects(fixture.topics.create(creation('new', 'F0'), call), hasCode('INVALID_REQUEST'));
  });
});

describe('concurrent creations with capacity for one topic', () => {
  const outcomeOf = (fixture: Fixture, name: string, signal = call.signal): Promise<string> =>
    fixture.topics.create(creation(name), { ...call, signal }).then(
      () => 'created',
      ({ code }) => code,
    );

  test('only one is proposed, and a duplicate learns that its topic exists', async () => {
    const fixture = new Fixture({ topicsMax: 2 });
    const outcomes = Promise.all(['a', 'b', 'a'].map((name) => outcomeOf(fixture, name)));
    await fixture.commit(0);
    assert.equal(fixture.proposed, 1);
    assert.deepEqual(await outcomes, ['created', 'LIMIT_EXCEEDED', 'TOPIC_ALREADY_EXISTS']);
  });

  test('the second succeeds if the first is lost', async () => {
    const fixture = new Fixture({ topicsMax: 2 });
    const outcomes = Promise.all(['a', 'b'].map((name) => outcomeOf(fixture, name)));
    await fixture.commit(0, true);
    await fixture.commit(1);
    assert.deepEqual(await outcomes, ['PROPOSAL_DROPPED', 'created']);
  });

  test('one whose caller has left still counts, because it can commit', async () => {
    const fixture = new Fixture({ topicsMax: 2 });
    const leaving = new AbortController();
    const first = outcomeOf(fixture, 'a', leaving.signal);
    await new Promise(setImmediate);
    leaving.abort();
    assert.equal(await first, 'TIMEOUT');
    const second = outcomeOf(fixture, 'b');
    await fixture.commit(0);
    assert.equal(fixture.proposed, 1);
    assert.equal(await second, 'LIMIT_EXCEEDED');
  });

  test("a new leader waits for a broker's limit", async () => {
    const fixture = new Fixture({ hasHeartbeat: false });
    const outcomes = Promise.all(['a', 'b'].map((name) => outcomeOf(fixture, name)));
    await new Promise(setImmediate);
    assert.equal(fixture.proposed, 0);
    fixture.capacity.onHeartbeat({ brokerId: id(1), partitionsMax: 2 });
    await fixture.commit(0);
    assert.deepEqual(await outcomes, ['created', 'LIMIT_EXCEEDED']);
  });

  test('a new leader stops waiting for a silent broker', async () => {
    const fixture = new Fixture({ hasHeartbeat: false });
    const outcome = outcomeOf(fixture, 'a');
    await new Promise(setImmediate);
    fixture.time.moveTo(2_000);
    await fixture.commit(0);
    assert.equal(await outcome, 'created');
  });

  test('one that waits is sent to the next leader', async () => {
    const fixture = new Fixture({ topicsMax: 2 });
    const outcomes = Promise.all(['a', 'b'].map((name) => outcomeOf(fixture, name)));
    await new Promise(setImmediate);
    fixture.depose();
    assert.deepEqual(await outcomes, ['TIMEOUT', 'NOT_LEADER']);
  });
});
