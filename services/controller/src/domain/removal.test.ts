import assert from 'node:assert/strict';
import { test } from 'node:test';
import { id, Machine, topicOn } from '../testing/machine.ts';
import { planRemoval } from './removal.ts';

const plan = (machine: Machine, broker: number, force = false) =>
  planRemoval(machine.image, { brokerId: id(broker), force });

test('a broker that is empty and stopped can be removed', () => {
  const machine = Machine.with(1, 2);
  machine.register(3);
  machine.unfence(3);
  assert.equal(machine.try(plan(machine, 3)), 'INVALID_REQUEST', 'in service');
  machine.fence(3);
  assert.equal(machine.try(plan(machine, 3)), 'ok');
  assert.equal(machine.image.broker(id(3)), undefined);
  assert.throws(() => plan(machine, 3), { code: 'BROKER_NOT_FOUND' });
  assert.throws(() => plan(machine, 3, true), { code: 'BROKER_NOT_FOUND' });
});

test('a broker that holds replicas is removed only by force, and never if it is the last in-sync replica', () => {
  const machine = Machine.with(1, 2);
  machine.fence(2);
  const refused = { code: 'INVALID_REQUEST', message: /holds 1 replica: .*"fleetmq broker drain 2 --move-replicas"/ };
  assert.throws(() => plan(machine, 2), refused);
  machine.do(topicOn([1, 2], 2));
  assert.throws(() => plan(machine, 2), { message: /holds 2 replicas: / });
  assert.equal(machine.try(plan(machine, 2, true)), 'ok');
  machine.fence(1);
  assert.equal(machine.try(plan(machine, 1, true)), 'INVALID_REQUEST');
});
