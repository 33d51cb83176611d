/** Stock @grpc/grpc-js stubs that are built from proto/, and contain none of the product's code. */
import { globSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { Channel, credentials, loadPackageDefinition } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';

export const protoDirectory = fileURLToPath(new URL('../../../proto', import.meta.url));

/** The files that clients generate stubs from, relative to `protoDirectory`. */
export const clientFiles = [
  ...globSync('{client,common}/*.proto', { cwd: protoDirectory }).sort(),
  'streaming/stream.proto',
  'controller/admin.proto',
  'fleetmq/v1/fleetmq.proto',
];

const { rustmq, fleetmq } = loadPackageDefinition(
  loadSync(clientFiles, { includeDirs: [protoDirectory], longs: Number, enums: String, defaults: true }),
);
const services = [
  ...Object.values(rustmq.client).filter((each) => each.service !== undefined),
  rustmq.streaming.StreamingService,
  rustmq.controller.AdminService,
  fleetmq.v1.MessageService,
];

/** Every RPC under `Service.Method`, and under `Method` if no earlier service has that name. */
export const definitions = {};
for (const Service of services) {
  for (const [name, definition] of Object.entries(Service.service)) {
    definitions[`${Service.serviceName}.${name}`] = { ...definition, Service, name };
    definitions[name] ??= { ...definition, Service, name };
  }
}

/** Returns every RPC of `definitions`, on a connection of its own. Unary calls return promises. */
export function stubsOf(url, channelOptions = {}, channelCredentials = credentials.createInsecure()) {
  const options = {
    'grpc.use_local_subchannel_pool': 1,
    'grpc.enable_http_proxy': 0,
    // grpc-js would give TLS the IP address as the server's name, which Node 26 refuses.
    'grpc.ssl_target_name_override': 'localhost',
    ...channelOptions,
  };
  const channel = new Channel(new URL(url).host, channelCredentials, options);
  const calls = { [Symbol.dispose]: () => channel.close() };
  for (const [key, { Service, name, requestStream, responseStream }] of Object.entries(definitions)) {
    const client = new Service('', channelCredentials, { channelOverride: channel });
    calls[key] = (requestStream || responseStream ? client[name] : promisify(client[name])).bind(client);
  }
  return calls;
}

/** Returns stubs whose unary writes set `inline_errors`, for tests that examine the result of a refused one. */
export function withInlineErrors(rpc) {
  const calls = { ...rpc };
  for (const name of ['Produce', 'ProduceBatch', 'Append', 'CommitOffsets', 'ResetOffsets', 'DeleteRecords'])
    calls[name] = (request, ...options) => rpc[name]({ ...request, inlineErrors: true }, ...options);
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
  for (let fetchOffset = 0; ;) {
    const request = { partitions: [{ topicPartition, fetchOffset }] };
    // The first read of a compressed batch starts a thread, which on a busy machine can take longer than a fetch may.
    const partition = await waitFor('a final result', async () => {
      const [result] = (await rpc.Fetch(request)).partitions;
      return !['NOT_AVAILABLE', 'TIMEOUT'].includes(result.errorCode) && result;
    });
    if (partition.errorMessage !== '') throw new Error(partition.errorMessage);
    values.push(...recordsOf(partition).map(({ value }) => value));
    if (partition.nextOffset >= partition.lastStableOffset) return values;
    fetchOffset = partition.nextOffset;
  }
}
