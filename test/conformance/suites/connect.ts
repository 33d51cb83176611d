/** Copies a file through a topic with a distributed Connect worker, which is killed and replaced halfway. */
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { codec } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { connectWorker } from '../java/connect-worker.ts';
import { jvmWait } from '../java/java.ts';
import type { Suite } from '../suite.ts';

export const suite: Suite = {
  client: 'Kafka Connect 4.4.0',
  covers: 'A distributed worker with an exactly-once file source and a file sink, killed and replaced',
  async run({ directory, startCluster, check }) {
    const { address, fleet } = await startCluster();
    const { startWorker, rest } = await connectWorker(directory, address, 'connect');
    const [input, output] = [join(directory, 'input.txt'), join(directory, 'output.txt')];
    const lines = Array.from({ length: 200 }, (_, index) => `line ${index}\n`);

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
