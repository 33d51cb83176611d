/** Tests a disk that hangs instead of failing, as a network disk does when it is disconnected. */
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { TestCluster } from './testing/cluster.ts';

test('a leader whose disk hangs yields leadership', async () => {
  await using cluster = await TestCluster.start({ count: 3 });
  const { node } = await cluster.leader();
  const { storage } = node;
  const hanging = Promise.withResolvers<void>();
  using end = new DisposableStack();
  // Release the disk before the cluster closes, because closing waits for writes.
  end.defer(hanging.resolve);
  const persist = storage.persist.bind(storage);
  storage.persist = (writes) => hanging.promise.then(() => persist(writes));
  const others = cluster.ids.filter((id) => id !== node.controllerId);
  node.driver.propose(new Uint8Array(0));
  await waitFor('another leader', () => others.some((id) => cluster.one(id).node.leadership.isReady));
});
