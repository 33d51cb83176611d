/**
 * The services that each listener mounts. The internal listener also serves the producer, consumer and metadata
 * services to gateways and other brokers, with internal addresses in leader hints and metadata.
 */

import { MetadataService } from '@fleetmq/gen/client/metadata';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { metadataRoutes } from '@fleetmq/metadata/link';
import { gatewayDirectoryRoutes, nodeConditionRoutes, onLane, type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { protectClientRoutes, protectInternalRoutes, topicAccessOf } from '@fleetmq/security/gate';
import { DomainError, releaseVersion } from '@fleetmq/shared';
import { clientFetchBounds, internalFetchBounds } from '../domain/fetch.ts';
import type { BrokerNode } from '../shell/node.ts';
import { backupPeerRoutes, backupRoutes } from './backup.ts';
import { consumerRoutes } from './consumer.ts';
import type { RpcContext } from './context.ts';
import { erasureRoutes } from './erasure.ts';
import { healthRoutes } from './health.ts';
import { idleMemberRoutes } from './idle-members.ts';
import { importRoutes } from './import.ts';
import { kafkaGroupRoutes, kafkaTransactionRoutes } from './kafka.ts';
import { keyIndexRoutes } from './keys.ts';
import { monitoringRoutes } from './monitoring.ts';
import { partitionRoutes } from './partition.ts';
import { producerRoutes } from './producer.ts';
import { producerStateRoutes } from './producer-state.ts';
import { queuePeerRoutes, queueRoutes } from './queue.ts';
import { replicationRoutes } from './replication.ts';
import { suspicionRoutes } from './suspicion.ts';
import { transactionRoutes } from './transactions.ts';

/** Returns the services of one of the node's listeners. Call it once per listener. */
export function brokerRoutes(node: BrokerNode, listener: 'client' | 'internal'): readonly ServiceRoutes[] {
  const { config, watch } = node;
  const { limits, replica } = config;
  const context: RpcContext = {
    ...node,
    listener,
    fetchBounds: listener === 'client' ? clientFetchBounds : internalFetchBounds,
    localId: config.node.id,
    image: watch.image,
    streams: {
      requestsMax: limits['stream-requests'],
      bytesMax: limits['stream-bytes'],
      subscriptionsMax: limits.subscriptions,
      replicationBytesMax: 2 * replica['link-window-bytes'],
    },
    securityMode: config.security.mode,
    serverVersion: releaseVersion,
  };
  return listener === 'client'
    ? protectClientRoutes(node.gate, node.logins, [...clientRoutes(context), node.logins.routes])
    : protectInternalRoutes(node.gate, [...internalRoutes(context), ...gatewayRoutes(node)]);
}

function clientRoutes(context: RpcContext): readonly ServiceRoutes[] {
  return [
    producerRoutes(context),
    consumerRoutes(context),
    typedRoutes(MetadataService, metadataRoutes({ ...context, accessOf: topicAccessOf })),
    queueRoutes(context),
    streamingRoutes(),
  ];
}

function internalRoutes(context: RpcContext): readonly ServiceRoutes[] {
  return [
    producerRoutes(context),
    consumerRoutes(context),
    typedRoutes(MetadataService, metadataRoutes({ ...context, accessOf: topicAccessOf })),
    replicationRoutes(context),
    partitionRoutes(context),
    transactionRoutes(context),
    kafkaGroupRoutes(context),
    kafkaTransactionRoutes(context),
    producerStateRoutes(context),
    keyIndexRoutes(context),
    queueRoutes(context),
    queuePeerRoutes(context),
    suspicionRoutes(context),
    onLane(idleMemberRoutes(context)),
    healthRoutes(context),
    monitoringRoutes(context),
    backupRoutes(context),
    backupPeerRoutes(context),
    importRoutes(context),
    erasureRoutes(context),
  ];
}

/** Gateways call these periodically. On the lane, one in the same process needs no socket for that. */
function gatewayRoutes({ conditions, clock, backup, watch }: BrokerNode): ServiceRoutes[] {
  // An idle backup would not notice that its store is gone.
  const refresh = async (): Promise<void> => (watch.isLoaded ? backup.refresh() : undefined);
  return [nodeConditionRoutes({ conditions, clock, refresh }), gatewayDirectoryRoutes(clock)].map(onLane);
}

/** These calls decode records, which brokers never do. */
function streamingRoutes(): ServiceRoutes {
  const refuse = (): never => {
    const text = 'brokers do not serve queries, events or bulk loads: connect to a gateway (port 7600 by default)';
    throw new DomainError('UNIMPLEMENTED', text);
  };
  const handlers = StreamingService.methods.map(({ localName }) => [localName, refuse]);
  return typedRoutes(StreamingService, Object.fromEntries(handlers));
}
