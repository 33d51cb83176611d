import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PartitionId } from '@fleetmq/shared';
import { id, Machine, shape, topicOn } from '../testing/machine.ts';
import type { CreateTopic, ElectUnclean } from './commands.ts';
import { planUnclean } from './unclean.ts';

const topicPartition = { topic: 'topic-1', partition: 0 as PartitionId };

/** Broker 1 is in sync, broker 2 is eligible, and brokers 3 and 4 lag. */
function shrunk({ level = 5, internal = false, away = [1, 2] } = {}): Machine {
  const machine = Machine.at(level);
  for (const broker of [1, 2, 3, 4]) {
    machine.register(broker);
    machine.unfence(broker);
  }
  machine.do({ ...(topicOn([1, 2, 3, 4], 1, internal ? '__groups' : 'topic-1') as CreateTopic), internal });
  machine.changeIsr(1, [1, 2]);
  machine.changeIsr(1, [1]);
  for (const broker of away) machine.fence(broker);
  return machine;
}

function plan({ image, partition }: Machine, target: number, failed: readonly number[] = [], unsafeLoseRecords = true) {
  const choice = { topicPartition, targetId: id(target), unsafeLoseRecords };
  return planUnclean(image, partition, choice, { hasFailed: (brokerId) => failed.includes(brokerId) });
}

const elect = (machine: Machine, target: number, failed: readonly number[] = []) =>
  machine.try(plan(machine, target, failed) as ElectUnclean);

test('P11: an unclean election happens only on request, and only if no replica with all records is left', () => {
  assert.equal(plan(shrunk(), 3, [], false), undefined);
  assert.equal(plan(shrunk({ away: [2] }), 3), undefined, 'the leader works');
  assert.equal(plan(shrunk({ away: [1] }), 3), undefined, 'the eligible one may still prove its log');
  assert.equal(plan(shrunk(), 2), undefined, 'it has all records itself');
  assert.equal(elect(shrunk({ away: [2] }), 3, [1]), 'ok');
});

test('P11: formerly in-sync or eligible replicas lose that status, and the metadata records the unclean election', () => {
  const machine = shrunk();
  const leaderEpoch = machine.partition.leaderEpoch + 1;
  assert.equal(elect(machine, 3), 'ok');
  assert.equal(shape(machine.partition), '3: 3');
  assert.equal(plan(machine, 3), undefined, 'a repeated call elects nobody');
  machine.fence(3);
  for (const broker of [1, 2]) machine.unfence(broker);
  assert.equal(shape(machine.partition), '0: 3');
  assert.deepEqual(machine.partition.uncleanElection, { leaderId: 3, leaderEpoch });
  assert.equal(elect(machine, 4, [1, 2, 4]), 'ok', 'a log that the first election has closed');
});

test('invalid unclean elections are refused', () => {
  assert.throws(() => plan(shrunk(), 0), { code: 'INVALID_REQUEST' });
  assert.throws(() => plan(shrunk(), 3, [3]), { code: 'NOT_AVAILABLE' });
  assert.equal(elect(shrunk(), 9), 'INVALID_REQUEST');
  assert.equal(elect(shrunk({ internal: true }), 3), 'INVALID_REQUEST');
  assert.equal(elect(shrunk({ away: [1, 2, 3] }), 3), 'NOT_AVAILABLE');
});

test('a replica with all records that regains leadership at the last moment keeps it', () => {
  const machine = shrunk();
  const command = plan(machine, 3) as ElectUnclean;
  machine.unfence(1);
  machine.do({ kind: 'elect-proven', replicas: [machine.proven(1)] });
  assert.equal(machine.try(command), 'STALE_EPOCH');
});
