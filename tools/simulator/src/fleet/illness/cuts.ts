/** Trials in which only some links are cut, so that every node still runs and has a way to the others through a third. */
import type { Client } from '@fleetmq/client';
import { type BrokerId, isDomainError } from '@fleetmq/shared';
import { openClientOfGateways } from '../clients/open-client.ts';
import type { Stage } from '../stage.ts';
import { addressesOfBroker, clientNumberOf, gatewayAddress, secondGatewayAddress } from '../world.ts';
import { always, eventually } from './expectations.ts';

const recoveryMs = 15_000;
const topic = 'detour';

export async function cutLeader(stage: Stage): Promise<void> {
  const [id, followers] = [stage.leader, stage.followers];
  const isWhole = (): boolean => stage.partition.inSyncReplicas.length === followers.length + 1;
  const heal = async (): Promise<void> => {
    stage.reconnect();
    // A broker that reached no peer has been demoted, and needs time to return.
    await stage.until('the preferred leader has all its followers', () => isWhole() && stage.leader === id, 90_000);
    await stage.pass(3_000);
  };

  await replaceCutLeader(stage);
  await heal();

  cutBrokers(stage, id, followers.slice(0, 1));
  await keepsLeader(stage, 'a leader that can commit is not replaced');
  for (const each of followers) cutBrokers(stage, each, [id, ...followers]);
  await keepsLeader(stage, 'no leader is replaced by one that cannot commit either');
  await heal();

  // Replicas that have restarted after a crash lead only once they have reported their logs.
  for (const each of followers) {
    stage.kill(each);
    await stage.until('the follower has left the ISR', () => !isWhole());
    stage.start(each);
    await heal();
  }
  await replaceCutLeader(stage);
}

export async function replaceCutLeader(stage: Stage): Promise<void> {
  const id = stage.leader;
  cutBrokers(stage, id, stage.followers);
  let end = Number.POSITIVE_INFINITY;
  await eventually(stage, 'a leader that is cut off from its followers is replaced', recoveryMs, () => {
    if (stage.leader === id) end = stage.committedEnd;
    return stage.committedEnd > end;
  });
  await keepsLeader(stage, 'leadership does not return to a broker that is cut off');
}

export function keepsLeader(stage: Stage, rule: string): Promise<void> {
  const { leaderEpoch } = stage.partition;
  return always(stage, rule, recoveryMs, () => stage.partition.leaderEpoch === leaderEpoch);
}

export function cutBrokers(stage: Stage, id: number, others: readonly number[]): void {
  stage.cutOff(id, others.filter((other) => other !== id).flatMap(addressesOfBroker));
}

/** A client that starts at the second gateway writes a record to each of two partitions, and reads them, in each round. */
export async function cutGateway(stage: Stage): Promise<void> {
  const { world } = stage;
  const [first, second] = [secondGatewayAddress, gatewayAddress];
  stage.startGateway(first);
  const client = openClientOfGateways(world, clientNumberOf('client of two gateways'), [first, second]);
  await client.admin.topics.create(topic, { partitions: 2, replicationFactor: 3 });
  const producer = client.producer();
  const received = follow(client);
  let rounds = 0;
  const round = async (rule: string): Promise<void> => {
    const value = String(rounds++);
    const sent = Promise.allSettled([0, 1].map((partition) => producer.send(topic, value, { partition })));
    await eventually(stage, rule, recoveryMs, () => received.every((values) => values.length >= rounds));
    const isExact = received.every((values) => values.every((each, index) => each === String(index)));
    if (!isExact) world.fail('safety', 'a change of gateway keeps records in order', JSON.stringify(received));
    if (world.failure === undefined) await sent;
  };
  const leaderOf = (partition: number): BrokerId =>
    stage.image.partition(stage.image.topicByName(topic)?.topicId as never, partition)?.leaderId as BrokerId;
  await round('a healthy cluster serves a client of two gateways');

  stage.cutOff(leaderOf(0), [first]);
  await round('a client leaves a gateway that cannot reach a leader');
  stage.cutOff(leaderOf(1), [second]);
  await round('a client reaches each leader through the gateway that can');
  stage.reconnect();
  await stage.pass(10_000);
  await round('a healthy cluster serves a client of two gateways');
  await Promise.all([producer.close(), client.close()]);
}

/** Returns the values that have arrived from each partition. */
function follow(client: Client): string[][] {
  const received: string[][] = [[], []];
  const read = async (): Promise<void> => {
    for await (const { partition, value } of client.consumer({ topic, from: 'earliest' }))
      received[partition]?.push(new TextDecoder().decode(value ?? undefined));
  };
  read().catch((error: unknown) => {
    // The trial fails because records are missing.
    if (!isDomainError(error)) throw error;
  });
  return received;
}
