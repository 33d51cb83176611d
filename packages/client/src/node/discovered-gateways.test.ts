import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { DiscoveredGateways } from './discovered-gateways.ts';

const gateways = ['one:7600', 'two:7600'];

for (const [name, given, expected] of [
  ["a server's own address", 'https://two:7600', ['https://two:7600', 'https://one:7600']],
  ['a load balancer', 'https://mq.example.com', ['https://mq.example.com']],
  ["a proxy on a server's machine", 'https://two:8443', ['https://two:8443']],
  ['a path', 'https://two:7600/staging', ['https://two:7600/staging']],
]) {
  test(`a ping through ${name} leaves the client with ${expected.length} addresses`, async () => {
    const discovered = new DiscoveredGateways([given]);
    const call = discovered.watch(() => ({ clusterMetadata: assert.fail })).unary(async () => ({ gateways }));
    await call({ method: MetadataService.method.getClusterMetadata });
    discovered.stop();
    assert.deepEqual(discovered.urls, expected);
  });
}
