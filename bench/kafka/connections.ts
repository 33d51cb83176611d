/**
 * Measures the gateway's memory with 1,000 Kafka connections, which first wait for records and then all read a backlog.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { on, once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { decodeResponse, encodeRequest, errorCodes, sizeBytes } from '@fleetmq/kafka';
import { Fetch } from '@fleetmq/kafka/messages';
import type { AppCase } from '../apps/app-case.ts';
import { forgetPeak, peakMb } from '../processes.ts';
import type { Measurement } from '../results.ts';
import type { FleetTarget } from '../targets/fleet.ts';

const connectionCount = 1_000;
const topic = 'backlog';
const backlogRecords = 2_000;
const fetchVersion = 12;
const retryBackoffMs = 100;

export const connections: AppCase<FleetTarget, Measurement> = {
  name: 'connections',
  method: 'Each of 1,000 connections repeats its fetch as soon as it has the response.',
  async prepare({ target: { fleet }, scale }) {
    await fleet.client.admin.topics.create(topic, { partitions: 1 });
    const producer = fleet.client.producer();
    await Promise.all(Array.from({ length: backlogRecords }, () => producer.send(topic, randomBytes(1024))));
    const gateway = fleet.processes.member('gateway');
    const durationMs = 10_000 * scale;
    return async () => {
      const rows: Measurement[] = [];
      for (const [name, offset] of Object.entries({
        'Waiting for records': backlogRecords,
        'Fetching 1 MiB each': 0,
      })) {
        forgetPeak(gateway);
        const startMs = performance.now();
        const fetchers = Array.from({ length: connectionCount }, () =>
          fetchUntil(fleet.url, offset, startMs + durationMs),
        );
        const bytes = (await Promise.all(fetchers)).reduce((sum, each) => sum + each, 0);
        assert.equal(bytes > 0, offset < backlogRecords);
        rows.push(
          { title: `${name}, peak memory`, unit: 'MB', values: { Gateway: peakMb(gateway) } },
          { title: name, unit: 'MB/s', values: { Gateway: bytes / 1_000 / (performance.now() - startMs) } },
        );
      }
      return rows;
    };
  },
};

/** Repeats one fetch, with the Java consumer's default limits, on a new connection. Returns the size of the records. */
async function fetchUntil(url: string, offset: number, endMs: number): Promise<number> {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname);
  await once(socket, 'connect');
  const partitions = [{ partition: 0, fetchOffset: BigInt(offset), partitionMaxBytes: 2 ** 20 }];
  const body = { maxWaitMs: 500, minBytes: 1, maxBytes: 50 * 2 ** 20, topics: [{ topic, partitions }] };
  const header = { version: fetchVersion, correlationId: 1, clientId: 'bench' };
  const request = Buffer.concat(encodeRequest(Fetch, header, body));
  const chunks: Buffer[] = [];
  let [received, recordBytes] = [0, 0];
  socket.write(request);
  for await (const [chunk] of on(socket, 'data', { close: ['close'] })) {
    chunks.push(chunk);
    received += chunk.length;
    if (received < sizeBytes || received < sizeBytes + Buffer.concat(chunks, sizeBytes).readUInt32BE(0)) continue;
    const response = decodeResponse(Fetch, fetchVersion, Buffer.concat(chunks.splice(0)).subarray(sizeBytes));
    const result = response.body.responses[0]?.partitions[0];
    // A server whose response memory is full returns this error, after which clients back off.
    if (result?.errorCode === errorCodes.NOT_LEADER_OR_FOLLOWER) await sleep(retryBackoffMs);
    else assert.equal(result?.errorCode ?? 0, 0);
    recordBytes += result?.records?.length ?? 0;
    received = 0;
    if (performance.now() >= endMs) {
      socket.destroy();
      return recordBytes;
    }
    socket.write(request);
  }
  throw new Error('the gateway closed a connection');
}
