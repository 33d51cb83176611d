/** A one-broker Kafka whose logs a test writes by hand. Each topic has one partition, and a fetch returns one batch. */
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { decodeRequest, encodeResponse, errorCodes } from '@fleetmq/kafka';
import { apis } from '@fleetmq/kafka/messages';

export interface ScriptedTopic {
  topicId?: string;
  config?: Record<string, string>;
  start?: number;
  /** Set this for a log that ends after its last batch. */
  end?: number;
  /** Fetches from this offset on return nothing, as if tiered storage were slow. */
  stallsAt?: number;
  batches: Buffer[];
}

export interface ScriptedGroup {
  topic: string;
  offset: number;
  isUnlisted?: boolean;
}

const endOf = (batch?: Buffer) => (batch ? Number(batch.readBigInt64BE(0)) + batch.readInt32BE(23) + 1 : 0);

export async function startScriptedKafka() {
  const topics = new Map<string, ScriptedTopic>();
  const groups = new Map<string, ScriptedGroup>();
  /** `onRequest` runs before each response, and `fetched` has the offsets of all fetches that returned a batch. */
  const script = { onRequest: (_api: string): void => undefined, fetched: [] as number[], deniesConfigs: false };
  const extentOf = (name: string) => {
    const { start = 0, end = 0, batches } = topics.get(name);
    return { start, end: Math.max(start, end, endOf(batches.at(-1))) };
  };
  const offsetAt = (name: string, timestamp: bigint): bigint => {
    if (timestamp < 0n) return BigInt(extentOf(name)[timestamp === -2n ? 'start' : 'end']);
    return (
      topics
        .get(name)
        .batches.find((batch) => batch.readBigInt64BE(35) >= timestamp)
        ?.readBigInt64BE(0) ?? -1n
    );
  };
  const handlers = {
    ListGroups: () => ({
      groups: [...groups].flatMap(([groupId, { isUnlisted }]) => (isUnlisted ? [] : { groupId, groupState: 'Empty' })),
    }),
    FindCoordinator: () => ({ nodeId: 1 }),
    OffsetFetch: ({ groupId }) => {
      const group = groups.get(groupId);
      return group && { topics: [{ name: group.topic, partitions: [{ committedOffset: BigInt(group.offset) }] }] };
    },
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
        partitions: [{ offset: offsetAt(name, timestamp) }],
      })),
    }),
    Fetch: (request) => ({
      responses: request.topics.map(({ topic, partitions: [{ fetchOffset }] }) => {
        if (fetchOffset < extentOf(topic).start)
          return { topic, partitions: [{ errorCode: errorCodes.OFFSET_OUT_OF_RANGE }] };
        if (fetchOffset >= topics.get(topic).stallsAt) return { topic, partitions: [{}] };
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
  return { address: `127.0.0.1:${port}`, topics, groups, script, [Symbol.dispose]: () => void server.close() };
}
