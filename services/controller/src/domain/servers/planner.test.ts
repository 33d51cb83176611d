import assert from 'node:assert/strict';
import { test } from 'node:test';
import { topicId } from '../../testing/machine.ts';
import { ServerModel } from '../../testing/servers.ts';
import { moveOf, topicsLeftAlone } from './plan-replicas.ts';

function cluster(size, options) {
  const model = new ServerModel().create('t');
  model.invite('first');
  model.join(...[2, 3, 4, 5, 6].slice(0, size - 1)).settle(options);
  return model;
}

const actionsOf = (model, kind) => model.actions.filter((each) => each.kind === kind);
const leftAlone = (model) => topicsLeftAlone(model.machine.image).map(({ topic }) => topic);
const cancel = ({ machine }) => machine.do({ kind: 'cancel-reassignment', ...machine.partition.move });

for (const [size, voters, replicas] of [
  [2, '1', '1'],
  [3, '123', '123'],
  [4, '123', '123'],
  [6, '12345', '123'],
]) {
  test(`${size} servers have the voters ${voters}, which are promoted in pairs`, () => {
    const model = cluster(size);
    assert.deepEqual([model.voters, model.replicas('t')], [voters, replicas]);
    for (const { ids } of actionsOf(model, 'promote-controllers')) assert.equal(ids.length % 2, 0);
  });
}

for (const [name, plan, onTwo, onThree] of [
  ['default', { partitionCount: 2 }, '1 1', '123 123'],
  ['__groups', { replicationFactor: 2 }, '1', '123'],
  ['one', { replicationFactor: 1 }, '1', '1'],
  ['two', { replicationFactor: 2 }, '12', '12'],
  ['assigned', { assignments: [[2]] }, '2', '2'],
  ['restoring', { replicationFactor: 2, restoreId: 'r' }, '1', '1'],
]) {
  test(`the topic "${name}" is on ${onTwo} with two servers, and on ${onThree} with three`, () => {
    const model = cluster(2).create(name, plan);
    assert.equal(model.replicas(name), onTwo);
    assert.equal(model.join(3).settle(), '');
    assert.equal(model.replicas(name), onThree);
    assert.deepEqual(leftAlone(model), onTwo === onThree ? [name] : []);
  });
}

test('topics that are created or restored while a server is down get three replicas', () => {
  const model = cluster(3);
  model.machine.fence(3);
  model.create('new').create('restored', { replicationFactor: 2, restoreId: 'r' });
  assert.equal(model.replicas('new'), '123');
  model.machine.do({ kind: 'finish-restore', restoreId: 'r' });
  assert.match(model.settle(), /server 3 is down/);
  model.start(3);
  model.settle();
  assert.equal(model.replicas('restored'), '123');
});

test('internal topics go first, batches are bounded, and leaders are even in each topic and overall', () => {
  const model = new ServerModel().create('A', { partitionCount: 99 }).create('__groups', { partitionCount: 3 });
  model.create('x').create('y').create('z').join(2, 3).settle();
  assert.deepEqual(
    actionsOf(model, 'move-replicas')
      .slice(0, 3)
      .map(({ moves }) => moves.length),
    [3, 64, 38],
  );
  const led = (...topics) => {
    const partitions = topics.flatMap((topic) => model.machine.image.partitions(topicId(topic)));
    return [1, 2, 3].map((id) => partitions.filter(({ leaderId }) => leaderId === id).length);
  };
  assert.deepEqual(
    [led(1), led(2), led(3, 4, 5)],
    [
      [33, 33, 33],
      [1, 1, 1],
      [1, 1, 1],
    ],
  );
});

test('a server that never starts neither counts nor blocks', () => {
  const model = cluster(2);
  model.admit(3);
  assert.match(model.settle(), /2 of 3/);
  assert.equal(model.join(4).settle(), '');
  assert.deepEqual([model.voters, model.replicas('t')], ['124', '124']);
});

test('the registry and the quorum follow a server to its new address', () => {
  const model = cluster(3);
  model.start(2, 'moved');
  model.settle();
  const { registry, controllers } = model.situation;
  assert.deepEqual([registry.servers[1].host, controllers[1].host], ['moved', 'moved']);
});

for (const [reason, prepare] of [
  [/disk of server 2 is full/, (model) => model.fullDisks.push(2)],
  [/server 2 is drained/, ({ machine }) => machine.do({ kind: 'drain-broker', ...machine.life(2), keep: true })],
  [/server 2 is down/, ({ machine }) => machine.fence(2)],
]) {
  test(`a partition keeps its one replica while ${reason.source}`, () => {
    const model = cluster(2);
    prepare(model);
    assert.match(model.join(3).settle(), reason);
    assert.equal(model.replicas('t'), '1');
  });
}

test('the throttle of a stalled batch doubles up to its limit', () => {
  const model = cluster(3, { copies: false });
  model.stalled = [model.machine.partition.move.reassignmentId];
  assert.match(model.settle({ copies: false }), /not catching up/);
  assert.deepEqual(
    actionsOf(model, 'adjust-reassignment').map((each) => each.bytesPerSecondMax),
    [200, 400, 800, 1_600],
  );
});

test("an operator's move is not undone", () => {
  const model = cluster(3);
  model.machine.do({
    kind: 'start-reassignment',
    reassignmentId: 'own',
    moves: [moveOf(model.machine.partition, [2])],
    chosenBy: 'operator',
  });
  model.settle();
  assert.deepEqual([model.replicas('t'), leftAlone(model)], ['2', ['t']]);
});

test('a canceled batch does not start again, and ends the removal that it belonged to', () => {
  const growing = cluster(3, { copies: false });
  cancel(growing);
  growing.settle();
  assert.deepEqual([growing.replicas('t'), leftAlone(growing)], ['1', ['t']]);
  const shrinking = cluster(4).remove(1);
  shrinking.settle({ copies: false });
  cancel(shrinking);
  shrinking.settle();
  assert.deepEqual([shrinking.replicas('t'), shrinking.situation.registry.servers[0].state], ['123', 'member']);
});

for (const [size, removed, isDead, rest] of [
  [2, 1, false, '2'],
  [2, 2, true, '1'],
  [3, 1, false, '23'],
  [3, 1, true, '23'],
  [4, 2, false, '134'],
  [4, 1, true, '234'],
]) {
  test(`removing ${isDead ? 'dead' : 'live'} server ${removed} of ${size} leaves everything on ${rest}`, () => {
    const model = cluster(size);
    if (isDead) model.machine.fence(removed);
    model.remove(removed).settle();
    const servers = model.situation.registry.servers.map(({ serverId }) => serverId).join('');
    assert.deepEqual([servers, model.voters, model.replicas('t')], [rest, rest, rest]);
  });
}

test('a replacement brings back the third voter and replica, also where three were chosen', () => {
  const model = cluster(3).create('three', { replicationFactor: 3 });
  model.remove(1).settle();
  model.join(4).settle();
  assert.deepEqual([model.voters, model.replicas('t'), model.replicas('three')], ['234', '234', '234']);
});

for (const [dead, rest] of [
  [1, '23'],
  [3, '12'],
]) {
  test(`server ${dead} can be removed if it dies when only server 2 has caught up`, () => {
    const model = cluster(3, { copies: false });
    model.machine.changeIsr(1, [1, 2]);
    model.machine.fence(dead);
    model.remove(dead).settle();
    assert.deepEqual([model.voters, model.replicas('t')], [rest, rest]);
  });
}

for (const [size, message, prepare] of [
  [1, /the last one/, () => undefined],
  [2, /no quorum while server 2 is down/, (model) => model.machine.fence(2)],
  [3, /no quorum while server 3 is down/, (model) => model.machine.fence(3)],
  [3, /last complete copy of one/, (model) => model.create('one', { assignments: [[1]] }).machine.fence(1)],
  [
    3,
    /lower that setting to 2/,
    (model) => model.create('strict', { config: new Map([['min.insync.replicas', '3']]) }),
  ],
]) {
  test(`removing the first of ${size} servers is refused: ${message.source}`, () => {
    const model = cluster(size);
    prepare(model);
    assert.throws(() => model.remove(1), { code: 'NOT_ENOUGH_REPLICAS', message });
  });
}
