/** ProducerStateService, on the internal listener only. */
import { ProducerStateService } from '@fleetmq/gen/broker/producer_state';
import { sequenceModulus } from '@fleetmq/record';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/shared/runtime';
import type { RpcContext } from './context.ts';

export function producerStateRoutes({ partitions, listener, assertServing }: RpcContext): ServiceRoutes {
  return typedRoutes(ProducerStateService, {
    describeProducers({ topic, partition }) {
      assertServing();
      const log = partitions.leading(topic, partition, listener).openLog();
      const starts = new Map(Array.from(log.openTransactions(), (open) => [open.producerId, BigInt(open.firstOffset)]));
      const producers = Array.from(log.producerStates(), ([producerId, state]) => {
        const last = state.batches.at(-1);
        return {
          producerId,
          producerEpoch: state.producerEpoch,
          lastSequence: last && (last.baseSequence + last.recordCount - 1) % sequenceModulus,
          lastAppendTimeMs: BigInt(state.lastAppendTimeMs),
          transactionStartOffset: starts.get(producerId),
        };
      });
      return { producers };
    },
  });
}
