/**
 * Decides what grpc.health.v1 requires of each service besides the gateway's readiness. A service that carries records needs a
 * broker that responds. It never depends on the controllers, because records keep flowing without them.
 */
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { FeedService } from '@fleetmq/gen/client/feeds';
import { KeyService } from '@fleetmq/gen/client/keys';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { QueueService } from '@fleetmq/gen/client/queue';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { createHealthState, type HealthState } from '@fleetmq/rpc';
import type { Reachability } from '../shell/routing/reachability.ts';

const dataServices: ReadonlySet<string> = new Set(
  [MessageService, ProducerService, ConsumerService, QueueService, KeyService, FeedService, StreamingService].map(
    ({ typeName }) => typeName,
  ),
);

export function createGatewayHealth(reachability: Pick<Reachability, 'reachesAnyBroker'>): HealthState {
  return {
    ...createHealthState(),
    probe: async (service) => !dataServices.has(service) || (await reachability.reachesAnyBroker()),
  };
}
