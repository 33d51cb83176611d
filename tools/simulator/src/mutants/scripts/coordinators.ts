/** Scripts that create rare situations for groups, transactions and queues. */
import { groupsTopic } from '@fleetmq/metadata';
import { queuesTopic } from '@fleetmq/shared';
import { GroupLedger, type MemberRef } from '../../fleet/checks/group-ledger.ts';
import type { SentRecord } from '../../fleet/checks/history.ts';
import { GroupCalls } from '../../fleet/clients/group-calls.ts';
import { openClient, openCoordinatorCalls } from '../../fleet/clients/open-client.ts';
import { successionMs } from '../../fleet/clients/transactions.ts';
import { attempt } from '../../fleet/operations.ts';
import { workerNumbers } from '../../fleet/queues/workers.ts';
import type { Stage } from '../../fleet/stage.ts';
import {
  clientAddress,
  firstMember,
  firstProgram,
  firstTransactor,
  gatewayAddress,
  topicName,
} from '../../fleet/world.ts';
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

/** A static member commits an offset after another has joined with its instance ID, and before its next heartbeat. */
export async function commitAfterReplacement(stage: Stage): Promise<void> {
  const { world } = stage;
  const ledger = new GroupLedger(world);
  const place = { topic: topicName, partition: 0 };
  const process = new SimProcess({ name: 'static members', time: world.scheduler.time });
  const calls = new GroupCalls(openCoordinatorCalls(world, firstMember, false, process));
  const join = async (memberId: string): Promise<MemberRef> => {
    const kind = { instanceId: 'instance', topics: [topicName], topicPattern: '' };
    const joining = ledger.joins(memberId, kind.instanceId);
    const { member, assignment = [] } = await calls.join(memberId, kind);
    joining.answered(assignment);
    for (const each of assignment) ledger.granted(member, each);
    return member;
  };
  await stage.grow();
  const replaced = await join('first');
  stage.count('member replaced');
  await join('second');
  const commit = ledger.commits(replaced, place, 1);
  await attempt(world, 'commits of replaced members', async () => {
    commit.answered(await calls.commit(replaced, place, 1));
  });
}

/** Calls are duplicated only once a producer has held its ID for so long that nothing can excuse its fencing. */
export async function duplicateCallsLate(stage: Stage): Promise<void> {
  const { seed } = stage.world;
  await stage.pass(successionMs);
  stage.count('duplicated calls');
  Object.assign(seed, { doubledRate: 1 });
  await stage.pass(4_000);
}

/**
 * Each transaction writes to every partition and commits at once. If the leaders' clocks differ, its marker in one log
 * then has an earlier time than its write in another.
 */
export async function commitAcrossPartitions(stage: Stage): Promise<void> {
  const { world, history } = stage;
  const producer = openClient(world, firstTransactor, false).transactionalProducer({ transactionalId: 'scripted' });
  const process = history.nextProcess();
  // The clocks need time to drift apart.
  stage.count('clock drift');
  await stage.pass(10_000);
  for (let round = 0; round < 60; round++) {
    const records = Array.from({ length: world.seed.partitions }, (_, partition): SentRecord => {
      return { topic: topicName, partition, key: null, isTombstone: false, value: `${process}-${round}-${partition}` };
    });
    const call = history.transacts(process, records);
    const receipts = await producer.transaction((transaction) =>
      Promise.all(
        records.map(({ value, partition }) => transaction.send(topicName, `${value} padding`, { partition })),
      ),
    );
    call.ok(receipts.map(({ offset }) => offset));
    await stage.pass(50);
  }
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
  for (let round = 0; round < 3; round++) await killQueueCoordinatorAfter(stage, 3_000);
}

export async function killQueueCoordinatorAfter(stage: Stage, delayMs: number): Promise<void> {
  await stage.pass(delayMs);
  const coordinator = stage.leaderOf(queuesTopic);
  stage.kill(coordinator);
  await stage.failover(coordinator, queuesTopic);
  stage.start(coordinator);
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

/** The workers miss the response that reports a job as cancelled, and can be reached again when they extend its lease. */
export async function loseCancellations(stage: Stage): Promise<void> {
  const { counts } = stage.world;
  const workers = workerNumbers.map((number) => clientAddress + number);
  for (let round = 0; round < 8; round++) {
    const leased = counts.get('jobs: leased');
    await stage.when('a job starts', () => counts.get('jobs: leased') > leased);
    stage.cut(stage.servers, workers);
    await stage.pass(1_200);
    stage.reconnect();
    await stage.pass(1_500);
  }
}
