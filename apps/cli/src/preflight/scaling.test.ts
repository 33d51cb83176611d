import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type ClusterState, objectionsTo, type Scaling } from './scaling.ts';

const unchanged: Scaling = { controllers: 3, brokers: 5, currentControllers: 3, currentBrokers: 5 };

/** `replicas` has the replica counts of the brokers 1, 2 and so on. The nodes with the IDs in `down` are not running. */
function clusterOf({ replicas = [4, 4, 4, 4, 4], voters = [1, 2, 3], down = [0] } = {}): ClusterState {
  return {
    controllers: voters.map((id) => ({ id, isRunning: !down.includes(id) })),
    brokers: replicas.map((replicaCount, index) => {
      const isRunning = !down.includes(index + 1);
      return { id: index + 1, replicaCount, isRunning, acceptsReplicas: isRunning };
    }),
    topics: [
      { name: 'orders', replicationFactor: 3, minInsync: 3 },
      { name: 'clicks', replicationFactor: 2, minInsync: 1 },
      { name: '__offsets', replicationFactor: 3, minInsync: 1 },
    ],
  };
}

const objections = (change: Partial<Scaling>, cluster = clusterOf()) =>
  objectionsTo({ ...unchanged, ...change }, cluster);

test('a cluster below the served feature level must be upgraded first', () => {
  const [{ commands }] = objections({}, { ...clusterOf(), needsMigration: true });
  assert.deepEqual(commands, ['fleetmq cluster upgrade']);
});

describe('changes that are allowed', () => {
  const cases: readonly [string, Partial<Scaling>, ClusterState][] = [
    ['no change', {}, clusterOf()],
    ['more brokers', { brokers: 7 }, clusterOf()],
    ['fewer brokers, once they are empty', { brokers: 3 }, clusterOf({ replicas: [4, 4, 4, 0, 0] })],
    ['fewer controllers, once they are removed', { controllers: 1 }, clusterOf({ voters: [1] })],
    ['more controllers that join', { controllers: 5, join: true }, clusterOf()],
    ['the return of a member', { currentControllers: 2 }, clusterOf({ down: [3] })],
    ['another change while a removed controller is deployed', {}, clusterOf({ voters: [1, 3] })],
    [
      'another change after brokers have left too early',
      { brokers: 3, currentBrokers: 3 },
      clusterOf({ down: [4, 5] }),
    ],
    ['the return of one of those brokers', { brokers: 4, currentBrokers: 3 }, clusterOf({ down: [4, 5] })],
    ['another change after a member has left', { controllers: 2, currentControllers: 2 }, clusterOf({ down: [3] })],
  ];
  for (const [name, change, cluster] of cases) {
    test(name, () => assert.deepEqual(objections(change, cluster), []));
  }
});

describe('changes that need commands first', () => {
  const drain = (id: number, flag = 'move-replicas') => `fleetmq broker drain ${id} --${flag}`;
  const remove = (id: number) => `fleetmq controller remove ${id} --yes`;
  const cases: readonly [string, Partial<Scaling>, ClusterState, string[]][] = [
    ['fewer controllers', { controllers: 1 }, clusterOf(), [remove(3), remove(2)]],
    ['a member that is down goes first', { controllers: 1 }, clusterOf({ down: [2] }), [remove(2), remove(3)]],
    ['a broker with replicas', { brokers: 4 }, clusterOf(), [drain(5)]],
    ['a deployed broker that is down', { brokers: 4 }, clusterOf({ down: [5] }), [drain(5)]],
    ['a running broker beyond the current count', { brokers: 4, currentBrokers: 4 }, clusterOf(), [drain(5)]],
    ['an unknown current count', { brokers: 4, currentBrokers: undefined }, clusterOf({ down: [5] }), [drain(5)]],
    ['both roles', { controllers: 2, brokers: 4 }, clusterOf(), [remove(3), drain(5)]],
    [
      'an empty departing broker must not get the replicas of another',
      { brokers: 3 },
      clusterOf({ replicas: [4, 4, 4, 0, 4] }),
      [drain(5, 'no-wait'), drain(4, 'no-wait'), drain(5)],
    ],
    [
      'topics with more replicas than there will be brokers',
      { brokers: 2 },
      clusterOf({ replicas: [4, 4, 4] }),
      [
        drain(3, 'no-wait'),
        'fleetmq topic alter orders -c min.insync.replicas=2',
        'fleetmq partition move orders -r 2',
        'fleetmq partition move __offsets -r 2',
        drain(3),
      ],
    ],
  ];
  for (const [name, change, cluster, expected] of cases) {
    test(name, () => {
      const commands = objections(change, cluster).flatMap((objection) => objection.commands);
      assert.deepEqual(commands, expected);
    });
  }
});

test('new controllers must join', () => {
  const [objection] = objections({ controllers: 4 });
  assert.match(objection?.reasons.join('\n') ?? '', /^Controller 4 is new.*quorum\.join=true/s);
});

test('a remaining broker that cannot take replicas is named', () => {
  const [objection] = objections({ brokers: 4 }, clusterOf({ down: [1] }));
  assert.match(objection?.reasons.at(-1) ?? '', /^Broker 1 cannot take replicas/);
});
