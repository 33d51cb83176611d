/** kafka-python's integration tests, unmodified, from its source archive. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Suite } from '../suite.ts';
import { cached, pythonPackages, run, tryRun } from '../tools.ts';

const version = '3.0.13';
const testPackages = ['pytest==9.2.0', 'pytest-mock==3.17.0', 'pytest-timeout==2.4.0'];
const codecPackages = ['lz4==4.4.5', 'python-snappy==0.7.3', 'zstandard==0.26.0'];

/** Its other two modules test SASL and TLS on a Kafka that they start themselves. */
const modules = ['producer', 'consumer', 'admin'].map((name) => `test/integration/test_${name}_integration.py`);

/** These tests still run, so that the list cannot outlive its reasons. */
const leftOut: Readonly<Record<string, string>> = {
  test_transactional_producer_offsets: 'it expects the leader epoch of a committed offset to be stored',
  test_kafka_consumer_unsupported_encoding: 'it expects compressed fetch responses',
  test_kafka_consumer_offsets_for_time_old: 'it is for brokers before Kafka 0.10.1',
  test_elect_leaders: 'it needs ElectLeaders',
  test_alter_replica_log_dirs: 'it needs AlterReplicaLogDirs',
  test_describe_metadata_quorum: 'it needs DescribeQuorum',
  test_alter_partition_reassignments: 'it needs AlterPartitionReassignments',
  test_list_partition_reassignments: 'it needs ListPartitionReassignments',
  test_describe_topic_partitions: 'it needs DescribeTopicPartitions',
  test_describe_topic_partitions_pagination: 'it needs DescribeTopicPartitions',
  test_list_config_resources: 'it needs ListConfigResources',
};

/** The archive lacks `test/service.py`, which starts and stops Kafka. With an external server, this is enough. */
const serviceModule = `from unittest.mock import Mock
ExternalService, SpawnedService = lambda host, port: Mock(), None
`;

function downloadSources(python: string): Promise<string> {
  return cached(`kafka-python-${version}`, async (cwd) => {
    const download = ['download', '--no-deps', '--no-binary', 'kafka-python', `kafka-python==${version}`];
    await run(python, ['-m', 'pip', ...download], { cwd });
    await run('tar', ['-xf', `kafka_python-${version}.tar.gz`, '--strip-components=1'], { cwd });
    writeFileSync(join(cwd, 'test/service.py'), serviceModule);
    writeFileSync(join(cwd, 'test/__init__.py'), '');
  });
}

export const suite: Suite = {
  client: `kafka-python ${version}`,
  covers: 'Its own producer, consumer and admin integration tests',
  async run({ directory, startCluster, check, skip }) {
    const python = join(await pythonPackages([...testPackages, ...codecPackages]), 'venv/bin/python');
    const cwd = await downloadSources(python);
    const { fleet, address } = await startCluster();
    // One test relies on its own Kafka's `num.partitions=4` for this topic.
    await fleet.client.admin.topics.create('transactional_test_topic', { partitions: 4 });
    // The tests require KAFKA_ROOT to exist, but run nothing from it.
    const env = { KAFKA_URI: `kafka://${address}`, KAFKA_VERSION: '4.1.0', KAFKA_ROOT: directory };
    for (const module of modules) {
      const args = ['-m', 'pytest', '-v', '--tb=short', '--log-level=WARNING', '--color=no', module];
      const { stdout, stderr, failure } = await tryRun(python, args, { cwd, env });
      writeFileSync(join(directory, 'pytest.log'), stdout + stderr, { flag: 'a' });
      for (const [, name, result] of stdout.matchAll(/^test\S+\.py::(\S+) ([A-Z]+)/gm)) {
        const reason = leftOut[name];
        if (reason !== undefined && result !== 'PASSED') skip(name, reason);
        else if (reason !== undefined) await check(name, () => assert.fail('it passes, but is listed as left out'));
        else await check(name, () => assert.ok(result === 'PASSED', `${result}: see pytest.log`));
      }
      assert.match(stdout, /\[100%\]/, `pytest did not finish: ${failure}\n${stdout.slice(-4_000)}${stderr}`);
    }
  },
};
