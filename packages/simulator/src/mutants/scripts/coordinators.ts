/** Scripts that create rare situations for groups, transactions and queues. */
import { groupsTopic } from '@fleetmq/metadata';
import { queuesTopic } from '@fleetmq/shared';
import { openClient } from '../../fleet/clients/open-client.ts';
import { workerNumbers } from '../../fleet/queues/workers.ts';
import type { Stage } from '../../fleet/stage.ts';
import { clientAddress, firstMember, firstProgram, gatewayAddress, topicName } from '../../fleet/world.ts';
import { SimProcess } from '../../process.ts';

/** A further member of the programs' group receives a batch, and dies without having processed it. */
export async function dieWithBatchInHand(stage: Stage): Promise<void> {
  const { world } = stage;
  const process = new SimProcess({ name: 'stuck program', time: world.scheduler.time });
  const client = openClient(world, firstProgram + world.seed.groupPrograms, false, process);
  const consumer = client.consumer({ group: 'programs', topic: topicName, from: 'earliest', commitIntervalMs: 500 });
  await consumer.batches().next();
  await stage.pass(1_500);
  stage.count('program killed');
  process.kill();
  world.network.ended(process, false);
}

/** The group's only member is unreachable for longer than its grace period, but not for a whole session. */
export async function silenceOnlyMember(stage: Stage): Promise<void> {
  for (let round = 0; round < 2; round++) {
    await stage.pass(2_000);
    stage.cut([clientAddress + firstMember], stage.servers);
    await stage.pass(5_000);
    stage.reconnect();
  }
}

/** Only the auditor of offsets can still reach the deposed coordinator. */
export async function strandGroupCoordinator(stage: Stage): Promise<void> {
  await stage.pass(3_000);
  const coordinator = stage.leaderOf(groupsTopic);
  const members = Array.from({ length: stage.world.seed.groupMembers }, (_, index) => firstMember + index);
  stage.cutOff(coordinator);
  stage.cutOff(coordinator, [gatewayAddress, ...members.map((number) => clientAddress + number)]);
  await stage.pass(25_000);
}

/** Healing kills half of the transactional producers, and starts no successors. */
export async function endDuringTransactions(stage: Stage): Promise<void> {
  await stage.pass(3_000);
  stage.muteForProducers();
  await transactionIsOpen(stage);
}

export function transactionIsOpen(stage: Stage): Promise<void> {
  const opened = () => [...(stage.logOf(stage.leader)?.openTransactions() ?? [])];
  return stage.when('a transaction is open', () => opened().length > 0);
}

/** Workers can still reach the deposed coordinator. */
export async function strandQueueCoordinator(stage: Stage): Promise<void> {
  for (let round = 0; round < 2; round++) {
    await stage.pass(3_000);
    const coordinator = stage.leaderOf(queuesTopic);
    stage.cutOff(coordinator);
    await stage.failover(coordinator, queuesTopic);
    await stage.pass(2_000);
  }
}

export async function killQueueCoordinator(stage: Stage): Promise<void> {
  for (let round = 0; round < 3; round++) {
    await stage.pass(3_000);
    const coordinator = stage.leaderOf(queuesTopic);
    stage.kill(coordinator);
    await stage.failover(coordinator, queuesTopic);
    stage.start(coordinator);
  }
}

/** Each worker in turn is unreachable for longer than its grace period, but not for a whole lease. */
export async function silenceWorkers(stage: Stage): Promise<void> {
  for (const number of workerNumbers) {
    await stage.pass(1_500);
    stage.cut([clientAddress + number], stage.servers);
    await stage.pass(5_000);
    stage.reconnect();
  }
}
