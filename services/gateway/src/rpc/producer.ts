/**
 * ProducerService: routes writes to the partitions' leaders, requests for a producer ID to any broker, and transaction
 * calls to their coordinator.
 */
import type { DescMethod } from '@bufbuild/protobuf';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { type RawContext, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import type { Random } from '@fleetmq/shared';
import { append, produceBatch, produceOne } from '../shell/produce/produce-calls.ts';
import type { ProduceMultiplexer } from '../shell/produce/produce-multiplexer.ts';
import { produceStream, type StreamWindow } from '../shell/produce/produce-stream.ts';
import { callCoordinator } from '../shell/routing/coordinator-calls.ts';
import { listTransactions } from '../shell/routing/transaction-list.ts';
import type { Upstreams } from '../shell/routing/upstreams.ts';
import { readAppend, readProduce } from '../wire/produce.ts';

export interface ProducerDeps {
  readonly upstreams: Upstreams;
  readonly multiplexer: ProduceMultiplexer;
  readonly partitionsMax: number;
  readonly window: StreamWindow;
  readonly random: Random;
}

export function producerRoutes({ upstreams, multiplexer, partitionsMax, window, random }: ProducerDeps): ServiceRoutes {
  const { method } = ProducerService;
  const toCoordinator = (call: DescMethod) => (request: Uint8Array, context: RawContext) =>
    callCoordinator(upstreams, call, request, context, random);
  return serviceRoutes(
    ProducerService,
    {
      produce: async (request: Uint8Array, context: RawContext) =>
        produceOne(upstreams, multiplexer, readProduce(request), context),
      produceBatch: (request: Uint8Array, context: RawContext) =>
        produceBatch(upstreams, request, context, partitionsMax),
      produceStream: (requests: AsyncIterable<Uint8Array>, context: RawContext) =>
        produceStream(upstreams, requests, context, window, random),
      append: async (request: Uint8Array, context: RawContext) => append(upstreams, readAppend(request), context),
      initTransaction: toCoordinator(method.initTransaction),
      commitTransaction: toCoordinator(method.commitTransaction),
      abortTransaction: toCoordinator(method.abortTransaction),
      describeTransaction: toCoordinator(method.describeTransaction),
      forceAbortTransaction: toCoordinator(method.forceAbortTransaction),
      listTransactions: (request: Uint8Array, context: RawContext) => listTransactions(upstreams, request, context),
    },
    {},
  );
}
