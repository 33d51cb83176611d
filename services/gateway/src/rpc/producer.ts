/**
 * ProducerService: routes writes to the partitions' leaders, requests for a producer ID to any broker, and transaction
 * calls to their coordinator.
 */

import type { DescMethod } from '@bufbuild/protobuf';
import { ProducerService } from '@fleetmq/gen/client/producer';
import {
  assertAppended,
  assertProduced,
  BatchRefusals,
  type RawContext,
  type ServiceRoutes,
  serviceRoutes,
} from '@fleetmq/rpc';
import { endUserOf } from '@fleetmq/security/gate';
import type { Random } from '@fleetmq/shared';
import type { CallShare } from '../shell/end-users/call-share.ts';
import { appendAs } from '../shell/end-users/writes.ts';
import { append, produceBatch, produceOne } from '../shell/produce/produce-calls.ts';
import type { ProduceMultiplexer } from '../shell/produce/produce-multiplexer.ts';
import { produceStream, type StreamWindow } from '../shell/produce/produce-stream.ts';
import type { Memberships } from '../shell/rooms/memberships.ts';
import { callCoordinator } from '../shell/routing/coordinator-calls.ts';
import { listTransactions } from '../shell/routing/transaction-list.ts';
import type { Upstreams } from '../shell/routing/upstreams.ts';
import { readAppend, readProduce } from '../wire/produce.ts';

export interface ProducerDeps {
  readonly upstreams: Upstreams;
  readonly multiplexer: ProduceMultiplexer;
  readonly endUserWrites: CallShare;
  readonly memberships: Memberships;
  readonly partitionsMax: number;
  readonly window: StreamWindow;
  readonly random: Random;
}

export function producerRoutes(deps: ProducerDeps): ServiceRoutes {
  const { upstreams, multiplexer, partitionsMax, window, random } = deps;
  const { method } = ProducerService;
  const toCoordinator = (call: DescMethod) => (request: Uint8Array, context: RawContext) =>
    callCoordinator(upstreams, call, request, context, random);
  return serviceRoutes(
    ProducerService,
    {
      async produce(request: Uint8Array, context: RawContext) {
        const head = readProduce(request);
        const response = await produceOne(upstreams, multiplexer, head, context);
        assertProduced(head.summary, response);
        return response;
      },
      async produceBatch(request: Uint8Array, context: RawContext) {
        const refusals = new BatchRefusals(request);
        const response = await produceBatch(upstreams, request, context, partitionsMax);
        refusals.assertStored(response);
        return response;
      },
      produceStream: (requests: AsyncIterable<Uint8Array>, context: RawContext) =>
        produceStream(upstreams, requests, context, window, random),
      async append(request: Uint8Array, context: RawContext) {
        const [head, endUser] = [readAppend(request), endUserOf(context)];
        const response = await (endUser ? appendAs(deps, endUser, head, context) : append(upstreams, head, context));
        assertAppended(head.summary, response);
        return response;
      },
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
