/** ErasureService: forwards each call to the partition's leader. */
import { ErasureService } from '@fleetmq/gen/client/erasure';
import { type RawContext, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import type { GatewayNode } from '../shell/node.ts';
import { callPartitionLeader } from '../shell/routing/broker-calls.ts';
import { decodeRequest } from '../wire/decode-request.ts';

export function erasureRoutes({ upstreams }: GatewayNode): ServiceRoutes {
  const method = ErasureService.method.eraseSelected;
  const eraseSelected = (request: Uint8Array, context: RawContext): Promise<Uint8Array> => {
    const target = decodeRequest(method.input, request).topicPartition ?? { topic: '', partition: 0 };
    const location = upstreams.locate(target);
    if (location.kind === 'missing') throw location.error;
    return callPartitionLeader(upstreams, { method, request, target }, context);
  };
  return serviceRoutes(ErasureService, { eraseSelected }, {});
}
