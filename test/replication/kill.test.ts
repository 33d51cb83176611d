/**
 * kill -9 of any one process under load: no acknowledged record is lost, none is stored twice by the idempotent producer, one
 * producer's records keep their order, and every partition becomes writable again. The seed picks the moments and
 * the victims. FLEETMQ_KILL_ROUNDS sets the number of kills (4 by default, one for each kind of victim).
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type Client, connect } from '@fleetmq/client/node';
import { seededRandom } from '@fleetmq/shared';
import { testSeed as seed } from '@fleetmq/shared/testing/seed';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { audit, History, Load } from './testing/load.ts';

const topic = 'kill';
const partitions = 6;
const rounds = Number(process.env['FLEETMQ_KILL_ROUNDS'] ?? 4);

type Victim = { readonly role: 'controller' | 'broker'; readonly id: number };

describe('kill -9 under load', () => {
  let fleet: TestFleet;
  let viaGateway: Client;
  let direct: Client;

  before(async () => {
    fleet = await startTestFleet({ controllers: 3, brokers: 3 });
    viaGateway = await connect({ url: fleet.url });
    direct = await connect({ brokers: fleet.brokers });
    await viaGateway.admin.topics.create(topic, { partitions, replicationFactor: 3 });
  });

  after(async () => {
    await viaGateway[Symbol.asyncDispose]();
    await direct[Symbol.asyncDispose]();
    await fleet[Symbol.asyncDispose]();
  });

  const describeTopic = async () => (await viaGateway.admin.topics.describe(topic)).topic.partitions;
  const controllerLeader = async () =>
    (await viaGateway.admin.describeCluster()).controllers.find((node) => node.leader)?.controllerId ?? 0;

  /** Who leads and who is just there, controllers and brokers, in turn. */
  async function chooseVictim(round: number, random: () => number): Promise<Victim> {
    const any = 1 + Math.floor(random() * 3);
    switch (round % 4) {
      case 1:
        return { role: 'controller', id: await controllerLeader() };
      case 2:
        return { role: 'broker', id: (await describeTopic())[Math.floor(random() * partitions)]?.leaderId ?? any };
      case 3:
        return { role: 'controller', id: any };
      default:
        return { role: 'broker', id: any };
    }
  }

  const isWhole = async () =>
    (await describeTopic()).every((one) => one.leaderId !== 0 && one.inSyncReplicas.length === 3) &&
    (await viaGateway.admin.describeCluster()).controllers.every((node) => node.active);

  test(`${rounds} times, seed ${seed}`, async (t) => {
    const random = seededRandom(seed);
    const history = new History();
    await using one = new Load(viaGateway, { history, topic, partitions, name: 'gateway', rate: 100 });
    await using other = new Load(direct, { history, topic, partitions, name: 'direct', rate: 100 });
    const isWritable = (sinceMs: number) => one.isWritableSince(sinceMs) && other.isWritableSince(sinceMs);
    await waitFor('the first acknowledgments', () => isWritable(0));
    for (let round = 1; round <= rounds; round++) {
      await delay(random.next() * 500);
      const victim = await chooseVictim(round, () => random.next());
      await fleet.processes.kill(victim.role, victim.id);
      const killedMs = performance.now();
      await waitFor(`writes after the death of ${victim.role} ${victim.id}`, () => isWritable(killedMs));
      t.diagnostic(
        `round ${round}: ${victim.role} ${victim.id}, writable after ${(performance.now() - killedMs).toFixed(0)} ms`,
      );
      await fleet.processes.restart(victim.role, victim.id);
      await waitFor(`a whole fleet after the return of ${victim.role} ${victim.id}`, isWhole, { retryErrors: true });
    }
    await one.stop();
    await other.stop();
    assert.deepEqual([...one.failures, ...other.failures], [], 'no send failed');
    for (const [name, reader] of [
      ['gateway', viaGateway],
      ['brokers', direct],
    ] as const) {
      const { counts, findings } = await audit(reader, topic, history);
      t.diagnostic(`read through the ${name}: ${counts.distinct} records there, ${counts.acknowledged} acknowledged`);
      assert.deepEqual(findings, []);
    }
  });
});
