/** Serves ProducerService. The produce calls and Append use raw bytes, and the others use generated types. */

import { ProducerService } from '@fleetmq/gen/client/producer';
import {
  assertAppended,
  assertProduced,
  BatchRefusals,
  type RawContext,
  type ServiceRoutes,
  serviceRoutes,
} from '@fleetmq/rpc';
import { endUserOf, rightsOf } from '@fleetmq/security/gate';
import { multiplexedHeader, transcodedHeader } from '@fleetmq/shared';
import { spanOf, streamTraceOf } from '@fleetmq/telemetry';
import { assertEntryCount } from '../domain/produce.ts';
import { runProduceStream } from '../shell/produce/produce-stream.ts';
import { decodeAppend, encodeAppendResponse } from '../wire/append.ts';
import {
  decodeProduce,
  decodeProduceBatch,
  encodeProduceAnswer,
  encodeProduceBatchAnswer,
  type ProduceOutcome,
  type ProduceParams,
} from '../wire/produce.ts';
import type { RpcContext } from './context.ts';
import { transactionCalls } from './transactions.ts';

export function producerRoutes(context: RpcContext): ServiceRoutes {
  const { producer, listener, streams, buffers } = context;
  return serviceRoutes(
    ProducerService,
    {
      async produce(request: Uint8Array, call: RawContext) {
        const ask = decodeProduce(request);
        const response = await produceOne(context, ask, call, (outcome) =>
          encodeProduceAnswer(outcome, ask.correlationId),
        );
        if (listener === 'client') assertProduced(ask, response);
        return response;
      },
      async append(request: Uint8Array, call: RawContext) {
        const ask = decodeAppend(request);
        // A conflict reveals that a key exists. An end user's gateway has checked its keys.
        if (ask.condition?.unchanged !== undefined && endUserOf(call) === undefined)
          rightsOf(call).require('READ', 'topic', ask.target.topic, ask.target.partition);
        const response = await produceOne(context, ask, call, (outcome) =>
          encodeAppendResponse(outcome, ask.records.entries),
        );
        if (listener === 'client') assertAppended(ask, response);
        return response;
      },
      async produceBatch(request: Uint8Array, call: RawContext) {
        const params = decodeProduceBatch(request, assertEntryCount);
        const { entries, acks, customAckCount, timeoutMs, transactionalId, clientId, trustsSequence } = params;
        const ask = {
          acks,
          customAckCount,
          timeoutMs,
          transactionalId,
          clientId,
          trustsSequence,
          callMs: call.deadlineMs,
          listener,
          rights: rightsOf(call),
          span: spanOf(call),
        };
        const refusals = listener === 'client' ? new BatchRefusals(request) : undefined;
        const lease = buffers.leaseOf(request);
        const response = await new Promise<Uint8Array>((resolve) => {
          producer.appendBatches(
            ask,
            entries,
            (outcomes) => resolve(encodeProduceBatchAnswer(entries, outcomes)),
            lease,
          );
          // From here on, only the logs use the batches.
          lease?.release();
        });
        refusals?.assertStored([response]);
        return response;
      },
      produceStream(requests: AsyncIterable<Uint8Array>, call: RawContext) {
        const { signal, draining } = call;
        const rights = rightsOf(call);
        const trace = streamTraceOf(call);
        const isMultiplexed = listener === 'internal' && call.header(multiplexedHeader) !== undefined;
        const isTranscoded = listener === 'internal' && call.header(transcodedHeader) !== undefined;
        const caller = { listener, rights, trace, isMultiplexed, isTranscoded };
        return runProduceStream(requests, { ...caller, producer, buffers, ...streams, signal, draining });
      },
    },
    transactionCalls(context),
  );
}

function produceOne(
  { producer, listener, buffers }: RpcContext,
  ask: ProduceParams,
  call: RawContext,
  encode: (outcome: ProduceOutcome) => Uint8Array,
): Promise<Uint8Array> {
  return new Promise((resolve) => {
    const caller = { callMs: call.deadlineMs, listener, rights: rightsOf(call), span: spanOf(call) };
    const lease = buffers.leaseOf(ask.request);
    producer.appendRecords(ask, caller, (outcome) => resolve(encode(outcome)), lease);
    // Unbatched records have been copied, and the log has retained the lease on a prebuilt batch.
    lease?.release();
  });
}
