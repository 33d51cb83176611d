/** A one-broker Kafka whose logs a test writes by hand. Each topic has one partition, and a fetch returns one batch. */
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { decodeRequest, encodeResponse, errorCodes } from '@fleetmq/kafka';
import { apis } from '@fleetmq/kafka/messages';

export interface ScriptedTopic {
  topicId?: string;
  config?: Record<string, string>;
  start?: number;
  batches: Buffer[];
}

const endOf = (batch?: Buffer) => (batch ? Number(batch.readBigInt64BE(0)) + batch.readInt32BE(23) + 1 : 0);

export async function startScriptedKafka() {
  const topics = new Map<string, ScriptedTopic>();
  /** `onRequest` runs before each response, and `fetched` has the offsets of all fetches that returned a batch. */
  const script = { onRequest: (_api: string): void => undefined, fetched: [] as number[], deniesConfigs: false };
  const extentOf = (name: string) => {
    const { start = 0, batches } = topics.get(name);
    return { start, end: Math.max(start, endOf(batches.at(-1))) };
  };
  const handlers = {
    ApiVersions: () => ({ apiKeys: Object.values(apis).map((api) => ({ ...api, apiKey: api.key })) }),
    Metadata: () => ({
      brokers: [{ nodeId: 1, host: '127.0.0.1', port }],
      topics: [...topics].map(([name, { topicId = '1'.repeat(32) }]) => ({
        name,
        topicId,
        partitions: [{ leaderId: 1, replicaNodes: [1] }],
      })),
    }),
    DescribeConfigs: ({ resources }) => ({
      results: resources.map(({ resourceName }) => ({
        resourceName,
        errorCode: script.deniesConfigs ? errorCodes.TOPIC_AUTHORIZATION_FAILED : 0,
        configs: Object.entries(topics.get(resourceName)?.config ?? {}).map(([name, value]) => ({
          name,
          value,
          configSource: 1,
        })),
      })),
    }),
    ListOffsets: (request) => ({
      topics: request.topics.map(({ name, partitions: [{ timestamp }] }) => ({
        name,
        partitions: [{ offset: BigInt(extentOf(name)[timestamp === -2n ? 'start' : 'end']) }],
      })),
    }),
    Fetch: (request) => ({
      responses: request.topics.map(({ topic, partitions: [{ fetchOffset }] }) => {
        if (fetchOffset < extentOf(topic).start)
          return { topic, partitions: [{ errorCode: errorCodes.OFFSET_OUT_OF_RANGE }] };
        const records = topics.get(topic).batches.find((batch) => endOf(batch) > fetchOffset);
        if (records) script.fetched.push(Number(fetchOffset));
        return { topic, partitions: [{ records }] };
      }),
    }),
  };
  const serve = async (socket: Socket) => {
    let bytes = Buffer.alloc(0);
    for await (const chunk of socket) {
      bytes = Buffer.concat([bytes, chunk]);
      while (bytes.length >= 4 && bytes.length >= 4 + bytes.readUInt32BE(0)) {
        const request = decodeRequest(bytes.subarray(4, 4 + bytes.readUInt32BE(0)));
        bytes = bytes.subarray(4 + bytes.readUInt32BE(0));
        script.onRequest(request.api.name);
        socket.write(
          Buffer.concat(encodeResponse(request.api, request, handlers[request.api.name]?.(request.body) ?? {})),
        );
      }
    }
  };
  const server = createServer((socket) => void serve(socket).catch(() => socket.destroy())).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  return { address: `127.0.0.1:${port}`, topics, script, [Symbol.dispose]: () => void server.close() };
}
