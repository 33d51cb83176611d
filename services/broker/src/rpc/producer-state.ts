/** ProducerStateService, on the internal listener only. */
import { ProducerStateService } from '@fleetmq/gen/broker/producer_state';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { producersOf } from '../shell/produce/producer-states.ts';
import type { RpcContext } from './context.ts';

export function producerStateRoutes({ partitions, listener, assertServing }: RpcContext): ServiceRoutes {
  return typedRoutes(ProducerStateService, {
    describeProducers({ topic, partition }) {
      assertServing();
      return { producers: producersOf(partitions.leading(topic, partition, listener).openLog()) };
    },
  });
}
