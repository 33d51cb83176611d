/** Checks the import's table of differences, and its ACL commands, against what a real Kafka reports. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commandsFor } from '../../../apps/cli/src/testing/terminal.ts';
import { startKafka } from '../../../bench/peers/kafka.ts';
import { jvmWait, runJava, smallJvm } from '../java/java.ts';
import type { Suite } from '../suite.ts';

const settings = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS',
  'compression.type=zstd',
  'log.retention.bytes=2000000',
  'log.retention.hours=720',
  'share.coordinator.state.topic.num.partitions=1',
  'share.coordinator.state.topic.replication.factor=1',
];

export const suite: Suite = {
  client: '`fleetmq import kafka --dry-run`',
  covers: 'Every setting of Kafka 4.4.0, a share group, a streams group, and ACLs',
  async run({ directory, startCluster, check }) {
    const { fleet } = await startCluster();
    const kafka = await startKafka(join(directory, 'kafka'), smallJvm, settings);
    await using _server = kafka.server;
    const signal = AbortSignal.timeout(jvmWait.timeoutMs);
    const { failure, stderr } = await runJava(
      directory,
      'GroupKinds',
      [kafka.address, join(directory, 'state')],
      'clients',
      { signal },
    );
    writeFileSync(join(directory, 'java.log'), stderr);
    assert.ifError(failure);
    const fleetmq = async (line: string): Promise<string> => {
      const { code, out, err } = await commandsFor(fleet.url).execute(line.split(' '));
      assert.equal(code, 0, err);
      return out;
    };
    const command = `import kafka --bootstrap-server ${kafka.address}`;
    const { differences, groups } = JSON.parse(await fleetmq(`${command} --dry-run -o json`));
    const text = await fleetmq(`${command} --dry-run`);
    const settingsOf = (wanted: string) =>
      differences.filter(({ kind }) => kind === wanted).map(({ setting }) => setting);

    await check('every topic setting, broker setting and kind of group has a row', () =>
      assert.deepEqual(settingsOf('unknown'), []),
    );
    await check('possible losses come first', () => {
      assert.deepEqual(settingsOf('loss'), [
        'compression.type=zstd',
        'group.protocol=share',
        'retention.ms=2592000000',
      ]);
      assert.match(text, /^(possible loss: .*\n){3}\nTOPIC/);
    });
    await check('a streams group is named, and has offsets to copy', () => {
      assert.match(text, /group totals: group.protocol=streams/);
      assert.deepEqual(groups, [{ groupId: 'totals', partitionCount: 1 }]);
    });
    await check("the printed commands give later topics Kafka's defaults", async () => {
      for (const [, line] of text.matchAll(/"fleetmq (cluster alter .*?)"/g)) await fleetmq(line);
      assert.doesNotMatch(await fleetmq(`${command} --dry-run`), /cluster alter/);
    });
    await check('--print-acls translates a prefix', async () =>
      assert.match(
        await fleetmq(`${command} --print-acls`),
        /^fleetmq acl grant User:ann --operation read --topic 'ord\*'$/m,
      ),
    );
  },
};
