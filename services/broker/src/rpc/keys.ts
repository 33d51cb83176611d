/** KeyIndexService, on the internal listener only. */
import { KeyIndexService } from '@fleetmq/gen/broker/keys';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { keyLookupOf, rangeResultToProto } from '../wire/keys.ts';
import type { RpcContext } from './context.ts';

export function keyIndexRoutes({ keyLookups }: RpcContext): ServiceRoutes {
  return typedRoutes(KeyIndexService, {
    async lookUpKeys(request, { signal }) {
      const results = await keyLookups.lookUp(keyLookupOf(request), signal);
      return { results: results.map((result) => rangeResultToProto(result, request.omitsFrames)) };
    },
  });
}
