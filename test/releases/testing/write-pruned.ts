/** Writes the tenth cluster of a release fixture, which `pruned.test.ts` reads. */
import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { storeDirectory, write } from '../../backup/cluster.ts';
import { stubsOf } from '../../stubs/testing/stubs.ts';
import { beats, messagesOf, prunedStart, prunedValues, storeSettings, transactionalIds } from './contents.ts';
import { pack } from './release.ts';
import { segmentSearch } from './segments.ts';
import { produceKeyed, produceNamed } from './transaction-calls.ts';

const keep = { 'retention.ms': '-1' };
const erasable = { ...keep, erasable: true, 'max.compaction.lag.ms': 200 };
const topics = {
  pruned: { config: erasable },
  counted: { config: erasable },
  beats: { config: { ...keep, 'backup.enable': 'false' } },
  ...Object.fromEntries(transactionalIds.map((name) => [name, { config: keep }])),
};

export async function writePruned(startFleet) {
  using directory = storeDirectory();
  const folder = join(directory.path, 'data');
  const settings = storeSettings(directory.path, { 'broker.compaction-check-ms': 100, 'backup.chunk-ms': '1s' });
  const fleet = await startFleet({ controllers: 1, brokers: 1, storage: { folder }, topics, settings });
  const { client } = fleet;
  await writePrunedSegment(client, folder);
  await writeMarkerCounts(client, folder);
  await write(client, 'beats', beats);
  await client.admin.backup.sync();
  const producers = await writeTransactions(fleet);
  await fleet[Symbol.asyncDispose]();
  return { files: pack(directory.path), writtenAtMs: Date.now(), producers };
}

async function writePrunedSegment(client, folder) {
  const isOnDisk = await segmentSearch(client, folder, 'pruned');
  await client.producer({ compression: 'none' }).send(prunedValues.map((value) => ({ topic: 'pruned', value })));
  await waitFor('the segment', () => prunedValues.every(isOnDisk));
  await client.admin.deleteRecords([{ topic: 'pruned', partition: 0, beforeOffset: prunedStart }]);
  await waitFor('the rewrite', () => !prunedValues.slice(0, prunedStart).some(isOnDisk), { retryErrors: true });
}

async function writeMarkerCounts(client, folder) {
  await client.producer({ compression: 'none' }).send(messagesOf('counted'));
  await client.admin.erase('counted', { subject: 'ann' });
  await waitFor('the count of the markers', () => globSync('**/markers', { cwd: folder }).length > 0);
}

/** Returns the producer of each transactional ID. */
async function writeTransactions({ url }) {
  using rpc = stubsOf(url);
  const initialize = async (transactionalId, clientId) => {
    const request = { transactionalId, clientId, timeout: { seconds: 900 } };
    const { producerId, producerEpoch } = await rpc.InitTransaction(request);
    return { transactionalId, producerId, producerEpoch };
  };
  const assertStored = ({ errorCode, errorMessage }) => assert.equal(errorCode, 'OK', errorMessage);

  await initialize('named', 'former');
  const named = await initialize('named', 'current');
  assertStored(await produceNamed(rpc, 'named', 'current', 'before the upgrade'));

  const keyed = await initialize('keyed', 'current');
  assertStored(await produceKeyed(rpc, keyed, 'once'));

  const interrupted = await initialize('interrupted', 'current');
  assertStored(await produceNamed(rpc, 'interrupted', 'current', 'first half'));
  await rpc.ForceAbortTransaction(interrupted);
  return { named, keyed, interrupted };
}
