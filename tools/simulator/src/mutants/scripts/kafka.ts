/** Scripts in which one transactional Kafka producer meets a rare situation. They run without the usual Kafka clients. */
import { transactionsTopic } from '@fleetmq/metadata';
import { idsOf } from '../../controllers/stage.ts';
import type { SentRecord } from '../../fleet/checks/history.ts';
import type { SimGateway } from '../../fleet/gateway.ts';
import { KafkaProducer } from '../../fleet/kafka/producer.ts';
import type { Stage } from '../../fleet/stage.ts';
import { secondGatewayAddress, topicName } from '../../fleet/world.ts';
import { SimProcess } from '../../process.ts';
import { transactionIsOpen } from './coordinators.ts';

/** The producer pauses between two writes until its transaction has timed out. */
export async function stallInTransaction(stage: Stage): Promise<void> {
  const gateway = stage.startGateway(secondGatewayAddress);
  const { producer, process, record } = await startProducer(stage, () => gateway);
  const transacting = producer.transact([[record()], [record()]]);
  await transactionIsOpen(stage);
  stage.count('producer paused');
  process.pause();
  await stage.pass(stage.world.seed.transactionTimeoutMs + 3_000);
  process.resume();
  await transacting;
}

/** The producer's second EndTxn reaches the deposed coordinator that committed its first transaction. */
export async function endAtDeposedCoordinator(stage: Stage): Promise<void> {
  const current = stage.startGateway(secondGatewayAddress);
  const outdated = stage.startGateway(secondGatewayAddress + 1);
  const { producer, record } = await startProducer(stage, (api) => (api === 'EndTxn' ? outdated : current));
  await producer.transact([[record()]]);
  // The coordinator must have nothing left to write, or it would wait for that.
  await stage.pass(3_000);
  const coordinator = stage.leaderOf(transactionsTopic);
  stage.cutOff(coordinator);
  stage.cutBoth([outdated.address], idsOf(stage.controllers));
  await stage.failover(coordinator, transactionsTopic);
  const transacting = producer.transact([[record()]]);
  await transactionIsOpen(stage);
  await stage.pass(100);
  stage.reconnect();
  await transacting;
}

interface Started {
  readonly producer: KafkaProducer;
  readonly process: SimProcess;
  readonly record: () => SentRecord;
}

async function startProducer({ world, history }: Stage, gatewayFor: (api: string) => SimGateway): Promise<Started> {
  const process = new SimProcess({ name: 'scripted', time: world.scheduler.time });
  // With such a high draw, the client neither aborts nor breaks its connections.
  const random = { ...world.random('scripted producer'), next: () => 0.999 };
  const gatewaysFor = (api: string): readonly SimGateway[] => [gatewayFor(api)];
  const client = { world, process, random, gatewaysFor, stallRate: 0, isCalm: () => true };
  const producer = new KafkaProducer(client, history, 'scripted');
  await producer.init();
  const record = (): SentRecord => {
    return { topic: topicName, partition: 0, key: null, isTombstone: false, value: producer.nextValue() };
  };
  return { producer, process, record };
}
