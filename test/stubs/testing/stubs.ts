/** Stock @grpc/grpc-js stubs that are built from proto/, and contain none of the product's code. */
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Channel, credentials, loadPackageDefinition } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';

const files = ['client/producer.proto', 'client/consumer.proto', 'controller/admin.proto'];
const includeDirs = [fileURLToPath(new URL('../../../proto', import.meta.url))];
const { rustmq } = loadPackageDefinition(
  loadSync(files, { includeDirs, longs: Number, enums: String, defaults: true }),
);
const services = [rustmq.client.ProducerService, rustmq.client.ConsumerService, rustmq.controller.AdminService];

/** Returns every RPC by its name, on a connection of its own. Unary calls return promises. */
export function stubsOf(url, channelOptions = {}) {
  const options = { 'grpc.use_local_subchannel_pool': 1, 'grpc.enable_http_proxy': 0, ...channelOptions };
  const channel = new Channel(new URL(url).host, credentials.createInsecure(), options);
  const calls = { [Symbol.dispose]: () => channel.close() };
  for (const Service of services) {
    const client = new Service('', credentials.createInsecure(), { channelOverride: channel });
    for (const [name, { responseStream }] of Object.entries(Service.service))
      calls[name] = (responseStream ? client[name] : promisify(client[name])).bind(client);
  }
  return calls;
}

export function recordsWith(values, fields = {}) {
  return values.map((value) => ({ value: Buffer.from(value), ...fields }));
}

/** Returns the offsets and values of a FetchPartitionResponse. */
export function recordsOf({ batches }) {
  return batches.flatMap(({ baseOffset, records }) =>
    records.map(({ offsetDelta, value }, index) => ({
      offset: baseOffset + (offsetDelta ?? index),
      value: String(value),
    })),
  );
}

/** Returns the values that a READ_COMMITTED consumer sees in a partition. */
export async function committedValues(rpc, topicPartition) {
  const values = [];
  for (let fetchOffset; ; ) {
    const request = { partitions: [{ topicPartition, fetchOffset }], isolationLevel: 'READ_COMMITTED' };
    const [partition] = (await rpc.Fetch(request)).partitions;
    if (partition.errorMessage !== '') throw new Error(partition.errorMessage);
    values.push(...recordsOf(partition).map(({ value }) => value));
    if (partition.nextOffset >= partition.lastStableOffset) return values;
    fetchOffset = partition.nextOffset;
  }
}
