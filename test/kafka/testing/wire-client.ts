/** A Kafka connection that sends exactly the requests that a test gives it, without retries. */
import { once } from 'node:events';
import { connect as connectTcp } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { decodeResponse, encodeRequest, errorCodes } from '@fleetmq/kafka';
import { Fetch, Produce } from '@fleetmq/kafka/messages';
import { kafkaBatch, readKafkaRecords } from '@fleetmq/kafka/testing/batches';

export function errorOf({ errorCode }) {
  return Object.keys(errorCodes).find((name) => errorCodes[name] === errorCode);
}

export async function connectWire(url: string, tls = undefined) {
  const { hostname: host, port } = new URL(url);
  const socket = tls ? connectTls({ host, port: Number(port), ...tls }) : connectTcp({ host, port: Number(port) });
  await once(socket, tls ? 'secureConnect' : 'connect');
  const waiting = [];
  let buffered = Buffer.alloc(0);
  const chunks = [];
  let correlationId = 0;
  socket.on('error', () => undefined);
  socket.on('data', (chunk) => {
    chunks.push(chunk);
    const length = chunks.reduce((sum, each) => sum + each.length, buffered.length);
    if (buffered.length >= 4 && length < 4 + buffered.readUInt32BE(0)) return;
    buffered = Buffer.concat([buffered, ...chunks.splice(0)]);
    while (buffered.length >= 4 && buffered.length >= 4 + buffered.readUInt32BE(0)) {
      const end = 4 + buffered.readUInt32BE(0);
      waiting.shift().resolve(buffered.subarray(4, end));
      buffered = buffered.subarray(end);
    }
  });
  const closed = new Promise((resolve) => socket.once('close', resolve));
  void closed.then(() => waiting.splice(0).map(({ reject }) => reject(new Error('the connection was closed'))));

  const send = (api, body, version = api.maxVersion) =>
    socket.write(
      Buffer.concat(encodeRequest(api, { version, correlationId: ++correlationId, clientId: 'wire' }, body)),
    );
  const nextFrame = () =>
    new Promise((resolve, reject) =>
      socket.closed ? reject(new Error('the connection was closed')) : waiting.push({ resolve, reject }),
    );

  async function call(api, body, version = api.maxVersion) {
    send(api, body, version);
    const expected = correlationId;
    const response = decodeResponse(api, version, await nextFrame());
    if (response.correlationId !== expected)
      throw new Error(`response ${response.correlationId} came for request ${expected}`);
    return response.body;
  }

  return {
    socket,
    closed,
    send,
    nextFrame,
    call,
    /** Writes one batch to partition 0. Returns its offset, or the name of its error. */
    async produce(name, records, { version = 11, acks = -1, transactionalId = null, ...batch } = {}) {
      const partitionData = [
        { index: 0, records: kafkaBatch(records, { ...batch, isTransactional: transactionalId !== null }) },
      ];
      const { responses } = await call(
        Produce,
        { acks, transactionalId, timeoutMs: 20_000, topicData: [{ name, partitionData }] },
        version,
      );
      const [result] = responses[0].partitionResponses;
      return result.errorCode === 0 ? Number(result.baseOffset) : errorOf(result);
    },
    /** Reads from partition 0. */
    async fetch(topic, offset = 0, fields = {}) {
      const topics = [
        { topic, partitions: [{ partition: 0, fetchOffset: BigInt(offset), partitionMaxBytes: 2 ** 20 }] },
      ];
      const { responses, throttleTimeMs } = await call(Fetch, { topics, ...fields }, 12);
      const [result] = responses[0].partitions;
      const read = readKafkaRecords(result.records);
      return {
        ...read,
        throttleTimeMs,
        error: errorOf(result),
        values: read.records.map(({ value }) => String(value)),
      };
    },
    [Symbol.dispose]: () => void socket.destroy(),
  };
}
