/** Copies a file through a topic with a distributed Connect worker, which is killed and replaced halfway. */
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { codec } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { freePorts } from '../../../bench/targets/server-process.ts';
import { jvmWait, startConnect } from '../java/java.ts';
import type { Suite } from '../suite.ts';

const workerProperties = (address: string, port: number) => `
bootstrap.servers=${address}
listeners=http://127.0.0.1:${port}
group.id=connect
plugin.discovery=service_load
key.converter=org.apache.kafka.connect.storage.StringConverter
value.converter=org.apache.kafka.connect.storage.StringConverter
config.storage.topic=connect-configs
offset.storage.topic=connect-offsets
status.storage.topic=connect-status
config.storage.replication.factor=-1
offset.storage.replication.factor=-1
status.storage.replication.factor=-1
exactly.once.source.support=enabled
offset.flush.interval.ms=500
scheduled.rebalance.max.delay.ms=0
consumer.isolation.level=read_committed
consumer.session.timeout.ms=10000
`;

export const suite: Suite = {
  client: 'Kafka Connect 4.3.1',
  covers: 'A distributed worker with an exactly-once file source and a file sink, killed and replaced',
  async run({ directory, startCluster, check }) {
    const { address, fleet } = await startCluster();
    const [port] = await freePorts(1);
    const [input, output] = [join(directory, 'input.txt'), join(directory, 'output.txt')];
    const lines = Array.from({ length: 200 }, (_, index) => `line ${index}\n`);
    const startWorker = () => startConnect(directory, 'cli.ConnectDistributed', workerProperties(address, port));

    async function rest(method: string, path: string, body = undefined) {
      const options = { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
      const response = await fetch(`http://127.0.0.1:${port}/connectors/${path}`, options);
      assert.ok(response.ok, `${method} ${path}: ${await response.clone().text()}`);
      return response;
    }

    async function assertCopied(count: number) {
      await waitFor(
        'the sink to commit every line',
        async () => {
          const { lags } = await fleet.client.admin.groups.describe('connect-sink');
          return readFileSync(output, 'utf8').endsWith(lines[count - 1]) && lags[0].lag <= 1;
        },
        jvmWait,
      );
      assert.equal(readFileSync(output, 'utf8'), lines.slice(0, count).join(''));
    }

    {
      await using _worker = await startWorker();
      await check('a source and a sink copy a file', async () => {
        writeFileSync(input, lines.slice(0, 100).join(''));
        const source = { 'connector.class': 'FileStreamSource', file: input, topic: 'lines' };
        const creation = { 'topic.creation.default.partitions': 1, 'topic.creation.default.replication.factor': -1 };
        const sink = { 'connector.class': 'FileStreamSink', file: output, topics: 'lines' };
        await waitFor('the source', () => rest('PUT', 'source/config', { ...source, ...creation }), jvmWait);
        await waitFor('the sink', () => rest('PUT', 'sink/config', sink), jvmWait);
        await assertCopied(100);
      });
    }
    appendFileSync(input, lines.slice(100).join(''));
    await using _worker = await startWorker();
    await check('a new worker resumes from the stored configuration and offsets', () => assertCopied(200));
    await check("FleetMQ's own client reads each line once", async () => {
      const records = fleet.client.consumer({ topic: 'lines', from: 'earliest', until: 'end', value: codec.string });
      assert.deepEqual(await Array.fromAsync(records, ({ value }) => `${value}\n`), lines);
    });
    await check("resetting a stopped sink's offsets deletes its group", async () => {
      await rest('PUT', 'sink/stop');
      await waitFor('the reset', () => rest('DELETE', 'sink/offsets'), jvmWait);
      await assert.rejects(fleet.client.admin.groups.describe('connect-sink'), { code: 'GROUP_NOT_FOUND' });
    });
  },
};
