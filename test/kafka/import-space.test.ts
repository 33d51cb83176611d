/** An import that is too large for the disk of one broker. That disk is a tmpfs, which only root may mount. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { kafkaBatch } from '@fleetmq/kafka/testing/batches';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { startScriptedKafka } from '../../apps/cli/src/import/testing/scripted-kafka.ts';
import { run } from '../../apps/cli/src/program.ts';
import { commandsFor, testTerminal } from '../../apps/cli/src/testing/terminal.ts';

test('the dry run warns, and the import pauses while other topics can be written, until the disk has grown', async (t) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-import-'));
  const small = join(directory.path, 'broker-2');
  mkdirSync(small);
  if (spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=40m', 'tmpfs', small]).status !== 0)
    return t.skip('a tmpfs cannot be mounted here');
  using _mount = { [Symbol.dispose]: () => execFileSync('umount', ['-l', small]) };
  const topics = { other: { partitions: 2, replicationFactor: 2 } };
  await using fleet = await startFleet({ controllers: 1, brokers: 2, storage: { folder: directory.path }, topics });
  using kafka = await startScriptedKafka();
  const value = Buffer.alloc(500_000);
  const batches = Array.from({ length: 60 }, (_, baseOffset) =>
    kafkaBatch([{ value, timestampMs: 1e12 }], { baseOffset }),
  );
  // The small broker leads one of them, and follows the other.
  kafka.topics.set('first', { batches }).set('second', { batches });
  const args = ['import', 'kafka', '--bootstrap-server', kafka.address, '--settle', '1ms', '-r', '2'];

  const { space, notes } = JSON.parse(await commandsFor(fleet.url).succeed([...args, '--dry-run', '-o', 'json']));
  assert.equal(Math.round(space.neededBytes / 1e6), 120);
  assert.match(notes.join(), /may not fit.*but broker 2 has/);

  const terminal = testTerminal({ url: fleet.url });
  const importing = run(terminal, args);
  await waitFor(terminal.err, () => /paused until there is more disk space: broker 2 needs/.test(terminal.err()));
  await using producer = fleet.client.producer();
  for (let index = 0; index < 8; index++) await producer.send('other', value, { partition: index % 2 });
  execFileSync('mount', ['-o', 'remount,size=200m', small]);
  assert.equal(await importing, 0, terminal.err());
  const leaders = ['first', 'second'].map(
    async (name) => (await fleet.client.admin.topics.describe(name)).topic.partitions[0].leaderId,
  );
  assert.deepEqual((await Promise.all(leaders)).sort(), [1, 2]);
});
