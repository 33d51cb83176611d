/**
 * Says which listeners serve each RPC, in the order of the reference. Each service's `rpc/routes.ts` mounts them on a running
 * node, so test/contract/rpcs.test.ts calls every RPC on every listener to check this table.
 */
import type { DescMethod } from '@bufbuild/protobuf';

type Listener = 'gateway' | 'broker' | 'broker-internal' | 'controller' | 'join';

const gateway: readonly Listener[] = ['gateway'];
const brokerInternal: readonly Listener[] = ['broker-internal'];
const gatewayAndBroker: readonly Listener[] = ['gateway', 'broker', 'broker-internal'];
const throughGateway: readonly Listener[] = ['gateway', 'broker-internal'];
const internal: readonly Listener[] = ['broker-internal', 'controller'];

export const listenersByService: Readonly<Record<string, readonly Listener[]>> = {
  'fleetmq.v1.MessageService': gateway,
  'rustmq.client.ProducerService': gatewayAndBroker,
  'rustmq.client.ConsumerService': gatewayAndBroker,
  'rustmq.client.MetadataService': gatewayAndBroker,
  'rustmq.client.QueueService': gatewayAndBroker,
  'rustmq.client.KeyService': gateway,
  'rustmq.client.FeedService': gateway,
  'rustmq.client.CallService': gatewayAndBroker,
  'rustmq.client.AuthService': ['gateway', 'broker'],
  'rustmq.client.ConditionService': gateway,
  'rustmq.client.MonitoringService': throughGateway,
  'rustmq.client.BackupService': throughGateway,
  'rustmq.client.ErasureService': throughGateway,
  'rustmq.client.ImportService': throughGateway,
  'rustmq.streaming.StreamingService': gateway,
  'rustmq.controller.AdminService': ['gateway', 'controller'],
  'rustmq.broker.BrokerReplicationService': brokerInternal,
  'rustmq.broker.PartitionManagementService': brokerInternal,
  'rustmq.broker.TransactionService': brokerInternal,
  'rustmq.broker.SuspicionService': brokerInternal,
  'rustmq.broker.IdleMemberService': brokerInternal,
  'rustmq.broker.QueuePeerService': brokerInternal,
  'rustmq.broker.BackupPeerService': brokerInternal,
  'rustmq.broker.KafkaGroupService': brokerInternal,
  'rustmq.broker.KafkaTransactionService': brokerInternal,
  'rustmq.broker.ProducerStateService': brokerInternal,
  'rustmq.broker.KeyIndexService': brokerInternal,
  'rustmq.broker.HealthService': brokerInternal,
  'rustmq.controller.JoinService': ['join'],
  'rustmq.controller.GatewayDirectoryService': internal,
  'rustmq.controller.NodeConditionService': internal,
  'rustmq.controller.ControllerBrokerService': ['controller'],
  'rustmq.controller.ControllerRaftService': ['controller'],
};

/** The methods that differ from the rest of their service. */
const listenersByMethod: Readonly<Record<string, readonly Listener[]>> = {
  'rustmq.broker.BrokerReplicationService/GetISR': internal,
  'rustmq.broker.BrokerReplicationService/TransferLeadership': internal,
  'rustmq.broker.BrokerReplicationService/UpdateISR': internal,
};

export function listenersOf({ parent, name }: DescMethod): readonly Listener[] {
  return listenersByMethod[`${parent.typeName}/${name}`] ?? listenersByService[parent.typeName] ?? [];
}

/** The services that applications call, which are those of a gateway. */
export const clientServices: readonly string[] = Object.keys(listenersByService).filter((service) =>
  listenersByService[service]?.includes('gateway'),
);
