/** Controllers of the last release and of this checkout form one quorum, whichever of them leads, is killed or needs a snapshot. */
import assert from 'node:assert/strict';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { mainOf } from '@fleetmq/testkit';
import { checkOut, hasCommit, lastRelease } from './testing/checkout.ts';

const ids = [1, 2, 3];
const snapshotEntries = 10;
const patiently = { intervalMs: 50, retryErrors: true };
const skip = !hasCommit(lastRelease) && 'needs the git history';

test('a quorum of two releases survives the kill of each leader, in an upgrade and a rollback', { skip }, async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'fleetmq-quorum-'));
  checkOut(lastRelease, join(directory.path, 'release'));
  const released = (role) => join(directory.path, 'release/services', role, 'src/main.ts');
  const builds = new Map(ids.map((id) => [id, released]));
  let starting = 1;
  const crashes = [];
  await using fleet = await startFleetProcesses({
    brokers: 1,
    dataFolder: join(directory.path, 'data'),
    entryPoint: (role) => (role === 'controller' ? builds.get(starting)(role) : released(role)),
    flags: { controller: [`--raft.snapshot-entries=${snapshotEntries}`] },
    onUnexpectedEnd: ({ role, id }) => crashes.push(`${role} ${id}`),
  });
  await using client = await connect({ url: fleet.url });
  const { admin } = client;
  const rules = [];

  const lead = (id) =>
    waitFor(`controller ${id} to lead`, async () => (await admin.transferController(id)) === id, patiently);
  const snapshotsSentBy = async (id) =>
    (await readFile(fleet.member('controller', id).logFile, 'utf8')).split('"sending a snapshot"').length - 1;

  async function restart(id) {
    starting = id;
    await fleet.restart('controller', id);
    const isCaughtUp = async () => {
      const controllers = await admin.listControllers();
      return controllers.every(({ active, matchIndex }) => active && matchIndex === controllers[0].matchIndex);
    };
    await waitFor(`controller ${id} to catch up`, isCaughtUp, patiently);
  }

  /** Each rule is one entry of the Raft log. Creating one again has no effect, so a failed attempt can be retried. */
  async function write(count) {
    for (let written = 0; written < count; written++) {
      const principal = `User:user-${rules.length}`;
      const create = () => admin.acls.create({ principal, operation: 'DESCRIBE', resourceType: 'cluster' });
      await waitFor(`a rule for ${principal}`, () => create().then(() => true), patiently);
      rules.push(principal);
    }
  }

  async function killLeader(id) {
    await lead(id);
    await write(1);
    await fleet.kill('controller', id);
    await write(4 * snapshotEntries);
    const successor = ids.find((other) => builds.get(other) !== builds.get(id));
    await lead(successor);
    const sent = await snapshotsSentBy(successor);
    await restart(id);
    assert.ok((await snapshotsSentBy(successor)) > sent, `controller ${id} got a snapshot from the other release`);
    await lead(id);
    const stored = (await admin.acls.list()).map(({ principal }) => principal);
    assert.deepEqual(stored.sort(), rules.toSorted());
  }

  for (const [changed, build, killed] of [
    [1, mainOf, [1, 2]],
    [2, mainOf, [2, 3]],
    [1, released, [1, 2]],
  ]) {
    builds.set(changed, build);
    await restart(changed);
    for (const id of killed) await killLeader(id);
  }
  assert.deepEqual(crashes, []);
});
