/** The routes on a controller's internal listener. */

import type { ServiceRoutes } from '@fleetmq/rpc';
import { gatewayDirectoryRoutes, nodeConditionRoutes, onLane } from '@fleetmq/rpc';
import { protectInternalRoutes } from '@fleetmq/security/gate';
import type { ControllerConfig } from '../config.ts';
import { ProducerIdBlocks } from '../shell/metadata/producer-id-blocks.ts';
import type { ControllerNode } from '../shell/node.ts';
import { adminRoutes } from './admin.ts';
import { clusterRoutes } from './cluster.ts';
import { raftRoutes } from './raft.ts';
import { replicationRoutes } from './replication.ts';

/** `stopping` aborts when long-running calls must end. */
export function controllerRoutes(
  node: ControllerNode,
  config: ControllerConfig,
  stopping: AbortSignal,
): readonly ServiceRoutes[] {
  const image = () => node.loaded.image;
  const routes = [
    raftRoutes(node),
    clusterRoutes({
      ...node,
      image,
      stopping,
      isOpen: config.security.mode === 'open',
      producerIds: new ProducerIdBlocks(node.proposals, node.clock),
      removedReplicas: node.stateMachine.removedReplicas,
      heartbeatIntervalMs: config.broker['heartbeat-ms'],
      sessionTimeoutMs: config.broker['session-timeout-ms'],
    }),
    adminRoutes({ ...node, image }),
    replicationRoutes({ ...node, image }),
    gatewayDirectoryRoutes(node.clock),
    nodeConditionRoutes({
      ...node,
      ledControllerIds: () =>
        node.leadership.isReady ? node.quorum.report().members.map(({ controllerId }) => controllerId) : [],
    }),
  ];
  return protectInternalRoutes(node.gate, routes.map(onLane));
}
