import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shape } from '../../testing/machine.ts';
import { ServerModel } from '../../testing/servers.ts';
import { planSurvival } from './sole-survivor.ts';

test('a survivor keeps what it has, and names what it lacks', () => {
  const model = new ServerModel().create('t');
  model.join(2, 3).settle();
  model.create('elsewhere', { assignments: [[1, 2]] });
  model.create('strict', { config: new Map([['min.insync.replicas', '2']]) });
  const { machine } = model;
  const { leaderId } = machine.partition;
  assert.equal(machine.changeIsr(leaderId, [1, 2]), 'ok');
  assert.equal(machine.move([1, 3], 'r', 2), 'ok');

  const { events, ...topics } = planSurvival(machine.image, 3);
  machine.image.apply(++machine.index, events);

  assert.deepEqual(topics, { behind: ['elsewhere', 't'], lost: [], readOnly: ['strict'] });
  assert.deepEqual([machine.image.reassignments(), machine.image.movingPartitions()], [[], []]);
  model.start(3);
  assert.equal(shape(machine.partition), '3: 3');
  assert.deepEqual(
    machine.image.cluster.servers.servers.map(({ state }) => state),
    ['leaving', 'leaving', 'member'],
  );
});

test('a partition that the survivor does not have stays offline', () => {
  const model = new ServerModel().create('t');
  model.join(2, 3).settle();
  model.create('elsewhere', { assignments: [[1, 2]] });
  const { events, lost } = planSurvival(model.machine.image, 3);
  model.machine.image.apply(++model.machine.index, events);
  assert.deepEqual([lost, model.replicas('elsewhere')], [['elsewhere'], '12']);
});

test('a server without replicas is refused', () => {
  const model = new ServerModel().create('t');
  model.join(2).settle();
  assert.throws(() => planSurvival(model.machine.image, 2), { code: 'INVALID_CONFIG', message: /restore the backup/ });
});
