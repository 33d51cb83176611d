/** FleetMQ with default settings. Its clients connect through the gateway. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@fleetmq/client/node';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { mainOf } from '@fleetmq/testkit';
import { forgetChild, rememberChild } from '../processes.ts';
import { type Cluster, type ClusterOptions, victim } from './cluster.ts';
import { relayHost } from './slow-io.ts';

export async function startFleetmq({ folder, io, isRelayed }: ClusterOptions): Promise<Cluster> {
  await using stack = new AsyncDisposableStack();
  let relayedId = 0;
  const fleet = await startFleetProcesses({
    dataFolder: folder,
    entryPoint: mainOf,
    throughOf: (role, id) => io.through(role, id, role === 'broker' && id === relayedId),
    flags: { broker: (id) => (id === relayedId ? [`--advertise.internal.host=${relayHost}`] : []) },
    onStarted(member) {
      rememberChild(member);
      void member.ended.then(() => forgetChild(member));
    },
  });
  stack.defer(async () => void (await Promise.all(fleet.members.map(({ role, id }) => fleet.kill(role, id)))));
  if (isRelayed) {
    // The ports are known only after the first start.
    for (const { internal } of [...fleet.ports.controllers, ...fleet.ports.brokers])
      stack.use(await io.relay(internal));
    relayedId = victim;
    await fleet.restart('broker', victim);
  }
  const { admin } = stack.use(await connect({ url: fleet.url }));
  const owned = stack.move();
  return {
    clientCommand: [process.execPath, '--no-warnings', join(import.meta.dirname, 'fleetmq-client.ts'), fleet.url],
    signal: (role, id, signal) => fleet.signal(role, id, signal),
    controllerLeader: async () =>
      (await admin.describeCluster()).controllers.find(({ leader }) => leader)?.controllerId ?? 0,
    async counts() {
      const [cluster, { topic }] = [await admin.describeCluster(), await admin.topics.describe('events')];
      // Polling the metadata could miss a short fencing.
      const log = [1, 2, 3].map((id) => readFileSync(join(folder, 'logs', `controller-${id}.log`), 'utf8')).join('');
      return {
        Demotions: log.split('broker demoted').length - 1,
        'Named by health': cluster.slowBrokers.length,
        Fencings: log.split('broker fenced').length - 1,
        'Leader changes': topic.partitions.reduce((sum, { leaderEpoch }) => sum + leaderEpoch, 0),
        'Controller elections': Number(cluster.term),
      };
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}
