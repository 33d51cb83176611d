import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lossRiskOf, withoutLapses } from './loss-risk.ts';

const needs = (count) => new Map([['min.insync.replicas', String(count)]]);
const five = [1, 2, 3, 4, 5];

/** Three healthy servers with one partition, except for what `facts` says. */
function evidenceOf(facts) {
  const { ids = [1, 2, 3], learners = [], down = [], replicas = [1, 2, 3], inSyncReplicas = replicas } = facts;
  const { checks = {}, silent = [], full = [], failed = [], stopping = [], cut = [], leaderId = 1 } = facts;
  const topic = { topicId: 't', name: 't', config: new Map(), ...facts };
  const brokers = ids.map((id) => ({
    brokerId: id,
    state: down.includes(id) ? 'fenced' : 'active',
    stopping: stopping.includes(id),
  }));
  return {
    view: {
      cluster: { config: new Map(), features: new Map(), servers: facts.isSeparate ? undefined : {} },
      partitionCount: 1,
      brokers: () => brokers,
      broker: (id) => brokers[id - 1],
      topics: () => [topic],
      topicById: () => topic,
      partitions: () => [{ topicId: 't', leaderId, replicas, inSyncReplicas }],
    },
    controllers: ids.map((id) => ({ controllerId: id, isVoter: !learners.includes(id), isActive: !down.includes(id) })),
    isJoint: facts.isJoint,
    checkOf: (id) => (id in checks ? checks[id] : { reachedIds: ids, missedIds: [] }),
    brokers: {
      isHeard: (id) => !silent.includes(id),
      isFull: (id) => full.includes(id),
      impairmentOf: (id) => facts.impaired?.[id],
      isCut: (ends) => ends.every((id) => cut.includes(id)),
      hasFailed: (id) => failed.includes(id),
    },
  };
}

const misses3 = { reachedIds: [1, 2], missedIds: [3] };

// The last column marks what a busy machine can cause for a moment.
for (const [name, facts, expected, mayBeBrief] of [
  ['three of everything', {}, /can lose any one server$/],
  ['learners', { learners: [2, 3] }, /only 1 running server can vote$/],
  ['a voter that is down', { down: [3] }, /only 2 running servers/],
  ['one of five that is down', { ids: five, down: [5] }, /can lose any/],
  ['a joint change', { isJoint: true }, /voters are changing/],
  [
    'followers that cannot meet',
    { checks: { 2: misses3 } },
    /server 2 cannot reach the controller port of server 3$/,
    true,
  ],
  [
    'a learner that misses a voter',
    { ids: [1, 2, 3, 4], learners: [4], checks: { 4: misses3 } },
    /server 4 cannot reach/,
    true,
  ],
  ['a missing report', { checks: { 2: undefined } }, /server 2 has not reported/, true],
  [
    'a report that omits a new voter',
    { checks: { 2: { reachedIds: [1], missedIds: [] } } },
    /2 has not reported/,
    true,
  ],
  ["a controller's full disk", { checks: { 2: { isOutOfSpace: true } } }, /controller's disk of server 2 is full/],
  ['an impaired voter', { checks: { 2: { impairment: 'it has no inodes' } } }, /now: it has no inodes$/],
  [
    'an impaired learner',
    { ids: [1, 2, 3, 4], learners: [4], checks: { 4: { reachedIds: [1, 2, 3], impairment: 'it has no inodes' } } },
    /can lose any one server$/,
  ],
  ['an impaired broker', { impaired: { 3: 'it is read-only' } }, /topic t would stop .*it is read-only$/],
  ['an impaired broker without replicas', { ids: five, impaired: { 5: 'it is read-only' } }, /can lose any/],
  ['a lagging replica', { inSyncReplicas: [1, 2] }, /topic t would stop \(0 of 1 partitions are safe\)$/],
  ['no leader', { leaderId: 0 }, /topic t would stop/],
  ['a full disk', { full: [3] }, /topic t would stop .*the disk of server 3 is full$/],
  ['a failed log', { failed: [3] }, /topic t would stop/],
  ['a broker that is stopping', { stopping: [3] }, /server 3 is stopping$/],
  ['a silent broker', { silent: [3] }, /server 3 has sent no recent heartbeat$/, true],
  ['brokers that cannot meet', { cut: [2, 3] }, /brokers 2 and 3 cannot reach each other$/, true],
  ['a full disk without replicas', { ids: five, full: [5] }, /can lose any one server$/],
  ['a cut among five replicas', { ids: five, replicas: five, cut: [2, 3] }, /can lose any one server$/],
  ['a topic that needs all three', { config: needs(3) }, /topic t would stop/],
  ['a chosen single replica', { replicas: [1], chosenReplicas: 1 }, /topic t would stop/],
  ['a single replica that will be raised', { replicas: [1], config: needs(1) }, /topic t would stop/],
  ['an accepted single replica', { replicas: [1], chosenReplicas: 1, config: needs(1) }, /except for topic t/],
  ['separate services', { isSeparate: true }, /can lose any one node$/],
  ['two replicas on separate services', { isSeparate: true, replicas: [1, 2] }, /cannot lose a node now: topic t/],
]) {
  test(`the risk with ${name}`, () => {
    const { canLoseServer, summary } = lossRiskOf(evidenceOf(facts));
    assert.match(summary, expected);
    assert.equal(canLoseServer, !summary.includes('cannot lose'));
    assert.equal(lossRiskOf(withoutLapses(evidenceOf(facts))).canLoseServer, canLoseServer || mayBeBrief === true);
  });
}
