/** KeyIndexService, on the internal listener only. */
import { KeyIndexService } from '@fleetmq/gen/broker/keys';
import { readVersion } from '@fleetmq/metadata';
import { decodeRequest, type RawContext, readRequestField, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import { encodeLookupResults, keyLookupOf } from '../wire/keys.ts';
import type { RpcContext } from './context.ts';

const method = KeyIndexService.method.lookUpKeys;

export function keyIndexRoutes({ keyLookups }: RpcContext): ServiceRoutes {
  async function lookUpKeys(bytes: Uint8Array, { signal }: RawContext): Promise<Uint8Array> {
    readRequestField(method, bytes, 'version', readVersion);
    const request = decodeRequest(method, bytes);
    return encodeLookupResults(await keyLookups.lookUp(keyLookupOf(request), signal), request.omitsFrames);
  }
  return serviceRoutes(KeyIndexService, { lookUpKeys }, {});
}
