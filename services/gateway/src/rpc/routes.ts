/** The services that a gateway's client listener mounts, apart from health and reflection. */

import { MetadataService } from '@fleetmq/gen/client/metadata';
import { metadataRoutes } from '@fleetmq/metadata/link';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { protectClientRoutes, topicAccessOf } from '@fleetmq/security/gate';
import { releaseVersion } from '@fleetmq/shared';
import { ConditionCollector } from '../shell/conditions/collect.ts';
import type { GatewayNode } from '../shell/node.ts';
import { ScopedLimits } from '../shell/scoped-limits.ts';
import { fetchBounds } from '../wire/fetch.ts';
import { adminRoutes } from './admin.ts';
import { backupRoutes } from './backup.ts';
import { conditionRoutes } from './conditions.ts';
import { consumerRoutes } from './consumer.ts';
import { erasureRoutes } from './erasure.ts';
import { feedRoutes } from './feeds.ts';
import { importRoutes } from './import.ts';
import { keyRoutes } from './keys.ts';
import { messageRoutes } from './messages.ts';
import { monitoringRoutes } from './monitoring.ts';
import { producerRoutes } from './producer.ts';
import { queueRoutes } from './queue.ts';
import { streamingRoutes } from './streaming.ts';
import { withWaitingRawReads, withWaitingTypedReads } from './waiting-reads.ts';

export function gatewayRoutes(node: GatewayNode): readonly ServiceRoutes[] {
  const { config, ports, watch, latest } = node;
  const { limits } = config;
  const partitionsMax = limits['partitions-per-call'];
  const bounds = {
    ...fetchBounds,
    bytesMax: limits['fetch-bytes'],
    messageBytesMax: limits['message-bytes'],
    waitMaxMs: limits['fetch-wait-ms'],
    partitionsMax,
  };
  const window = { requestsMax: limits['stream-requests'], bytesMax: limits['stream-bytes'] };
  const metadata = {
    ...ports,
    watch,
    latest,
    reachability: node.reachability,
    listener: 'client',
    securityMode: config.security.mode,
    serverVersion: releaseVersion,
    accessOf: topicAccessOf,
  } as const;
  const scopedLimits = new ScopedLimits(config, node.limitLog, node.memoryBudget);
  const routes = [
    producerRoutes({ ...ports, ...node, partitionsMax, window }),
    consumerRoutes({
      ...ports,
      ...node,
      bounds,
      http1MemberMs: limits['http1-member-ms'],
      commitsStart: config.subscribe['commit-start'],
    }),
    keyRoutes(node),
    messageRoutes(node, bounds, scopedLimits),
    typedRoutes(MetadataService, metadataRoutes({ ...metadata, gatewayClock: ports.clock })),
    queueRoutes({ ...ports, ...node }),
    monitoringRoutes(node.upstreams),
    conditionRoutes(new ConditionCollector({ ...ports, ...node, incarnationId: node.reporter.incarnationId })),
    backupRoutes(node.upstreams),
    importRoutes(node),
    erasureRoutes(node),
    adminRoutes(node),
    streamingRoutes(node),
    node.logins.routes,
  ].map((each) => withWaitingRawReads(each, node));
  node.conditions.watch(() => scopedLimits.findings(node.conditions.node));
  const protect = (all: readonly ServiceRoutes[]): readonly ServiceRoutes[] =>
    protectClientRoutes(
      node.gate,
      node.logins,
      all.map((each) => scopedLimits.applyTo(each)),
    );
  const guarded = protect(routes).map((each) => withWaitingTypedReads(each, node));
  return [...guarded, ...protect([feedRoutes(node, guarded)])];
}
