/** The table columns for brokers and controllers. */
import type { BrokerMetadata } from '@fleetmq/gen/common/metadata';
import type { ControllerStatus, FailedReplica } from '@fleetmq/gen/controller/admin';
import { logFailed } from '@fleetmq/shared/node';
import type { Column } from '../output/print.ts';

/** Indexed by `BrokerState`. */
const brokerStates: readonly string[] = ['unknown', 'fenced', 'active', 'draining'];

export const brokerColumns: Column<BrokerMetadata>[] = [
  { title: 'BROKER', value: ({ broker }) => broker?.id ?? '', align: 'right' },
  { title: 'STATE', value: ({ state }) => brokerStates[state] ?? '' },
  { title: 'CLIENTS', value: clientAddressOf },
  { title: 'RACK', value: ({ broker }) => broker?.rackId ?? '' },
  { title: 'EPOCH', value: ({ brokerEpoch }) => brokerEpoch, align: 'right' },
];

export const controllerColumns: Column<ControllerStatus>[] = [
  { title: 'CONTROLLER', value: ({ controllerId }) => controllerId, align: 'right' },
  { title: 'ROLE', value: roleOf },
  { title: 'STATE', value: ({ active }) => (active ? 'active' : 'unreachable') },
  { title: 'INTERNAL', value: ({ host, port }) => (host === '' ? '' : `${host}:${port}`) },
  { title: 'MATCH', value: ({ matchIndex }) => matchIndex, align: 'right' },
];

/** Adds the leader's view of replication to each controller. */
export const controllerDetailColumns: Column<ControllerStatus>[] = [
  ...controllerColumns,
  { title: 'PROGRESS', value: ({ progress }) => progress },
  {
    title: 'LAST CONTACT',
    value: ({ lastContact }) => (lastContact === undefined ? '' : `${toMs(lastContact)} ms ago`),
  },
  { title: 'DISK', value: ({ diskId }) => diskId },
];

function clientAddressOf({ endpoints }: BrokerMetadata): string {
  const endpoint = endpoints.find(({ listener }) => listener === 'client') ?? endpoints[0];
  return endpoint === undefined ? '' : `${endpoint.host}:${endpoint.port}`;
}

function roleOf({ leader, voter, promoting }: ControllerStatus): string {
  if (leader) return 'leader';
  if (voter) return 'follower';
  return promoting ? 'joining' : 'learner';
}

/** The number of Raft log entries by which a controller trails the leader. */
export function lagOf(controller: ControllerStatus, all: readonly ControllerStatus[]): bigint {
  const end = all.find(({ leader }) => leader)?.matchIndex ?? controller.matchIndex;
  return end > controller.matchIndex ? end - controller.matchIndex : 0n;
}

function toMs({ seconds, nanos }: { readonly seconds: bigint; readonly nanos: number }): number {
  return Number(seconds) * 1_000 + Math.round(nanos / 1_000_000);
}

export function describeFailedReplica({ topicPartition, brokerId, reason }: FailedReplica): string {
  return logFailed(brokerId, `${topicPartition?.topic}-${topicPartition?.partition}`, reason).message;
}
