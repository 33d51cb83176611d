/** The client takes a response without FleetMQ's error detail for a proxy's, so every release must send that detail for an RPC that it lacks. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { connect as connectWeb } from '@fleetmq/client/web';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { storeDirectory } from '../backup/cluster.ts';
import { checkOut, hasCommit } from './testing/checkout.ts';

const commits = {
  '0.1.0': 'f92ba57',
  '0.2.0': 'b8d4c467',
  '0.3.0': 'ec5c6f04',
  '0.4.0': 'f9332421',
  '0.5.0': 'c5763d55',
  '0.6.0': '571d92d8',
  '0.7.0': '51b52005',
  '0.8.0': 'bdd0ea92',
};
const known = MetadataService.method.getClusterMetadata;
const unknownMethods = [
  { ...known, name: 'Later' },
  { ...known, parent: { ...MetadataService, typeName: 'fleetmq.v9.LaterService' } },
];
const transports = [connect, connectWeb, (options) => connectWeb({ ...options, protocol: 'grpc-web' })];

for (const [version, commit] of Object.entries(commits)) {
  const skip = !hasCommit(commit) && 'needs the git history';
  test(`an RPC that ${version} lacks is not taken for an outage`, { skip }, async () => {
    using directory = storeDirectory();
    checkOut(commit, directory.path);
    const { startFleet } = await import(join(directory.path, 'packages/testkit/src/index.ts'));
    await using fleet = await startFleet({ controllers: 1, brokers: 1 });
    for (const open of transports) {
      await using client = await open({ url: fleet.url });
      for (const method of unknownMethods) {
        await assert.rejects(client.admin.callIdempotent(method, {}, {}), { code: 'UNIMPLEMENTED' });
      }
    }
  });
}
