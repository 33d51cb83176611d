/**
 * A result has a non-empty error_message exactly when it has failed. Clients whose protobuf library reads an unknown code
 * as OK depend on this. Requests are built from the descriptors, so new RPCs are covered automatically.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { connect } from '@fleetmq/client/node';
import { createLaneTransport } from '@fleetmq/rpc';
import { isDomainError } from '@fleetmq/shared';
import { startTestFleet } from '@fleetmq/testkit';
import { listenersOf, methods } from './testing/contract.ts';

/** Builds a request that has these values wherever it, or an entry of one of its lists, has a field of that name. */
function requestWith(schema, values) {
  const fields = schema.fields.flatMap(({ localName, fieldKind, message }) => {
    if (localName in values) return [[localName, values[localName]]];
    if (fieldKind !== 'list' || message === undefined) return [];
    return [[localName, [message.name === 'TopicPartition' ? values.topicPartition : requestWith(message, values)]]];
  });
  return Object.fromEntries(fields);
}

/** Returns the first response, or undefined if the call failed with a status. */
async function firstResponse(transport, method, values) {
  const stream = transport.rawBidi(method, { timeoutMs: 120_000 });
  try {
    stream.send(
      toBinary(method.input, create(method.input, requestWith(method.input, { ...values, inlineErrors: true }))),
    );
    stream.end();
    for await (const bytes of stream.responses) return fromBinary(method.output, bytes);
  } catch (error) {
    if (!isDomainError(error)) throw error;
  } finally {
    stream.close();
  }
  return undefined;
}

/** Yields every nested message that has an error code. */
function* resultsIn(value) {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return;
  if ('errorCode' in value) yield value;
  for (const nested of Object.values(value)) yield* resultsIn(nested);
}

test('every error code in a response has an error_message next to it', () => {
  const messages = new Set(methods.map(({ output }) => output));
  for (const { fields } of messages) for (const { message } of fields) if (message) messages.add(message);
  const bare = [...messages]
    .filter(({ name }) => name !== 'ErrorResponse')
    .flatMap(({ fields }) => fields.filter((field) => field.enum?.name === 'ErrorCode'))
    .filter(({ name, parent }) => name !== 'error_code' || parent.field.errorMessage === undefined)
    .map(({ name, parent }) => `${parent.name}.${name}`);
  // Only internal listeners serve these two.
  assert.deepEqual(bare.sort(), ['DeletePartitionsResponse.results', 'EndTransactionResponse.results']);
});

test('on every listener, a result has an error_message exactly when it has failed', async () => {
  await using fleet = await startTestFleet({ controllers: 1, brokers: 1 });
  await using client = await connect({ url: fleet.url });
  await client.admin.topics.create('t');
  const common = { groupId: 'g', position: {} };
  const badRequests = [
    { ...common, topicPartition: { topic: 'missing' }, topics: ['missing'] },
    { ...common, topicPartition: { topic: 't', partition: 9 } },
    { ...common, topicPartition: { topic: 't' }, fetchOffset: 9n, beforeOffset: 9n, leaderEpoch: 9 },
  ];
  const wrong = [];
  const failed = new Set();
  for (const [listener, baseUrl] of Object.entries(listenersOf(fleet))) {
    await using transport = createLaneTransport({ baseUrl });
    // A member would make the group's offset calls fail as a whole.
    for (const method of methods.filter(({ name }) => name !== 'JoinGroup')) {
      const responses = await Promise.all(badRequests.map((values) => firstResponse(transport, method, values)));
      for (const { errorCode, errorMessage } of resultsIn(responses)) {
        if ((errorCode === 0) !== (errorMessage === '')) wrong.push(`${method} on ${listener}: ${errorCode}`);
        if (errorCode !== 0) failed.add(`${listener} ${method.name}`);
      }
    }
  }
  assert.deepEqual(wrong, []);

  // The requests must keep provoking failed results from each service's encoders.
  const clientCalls = 'Produce ProduceBatch ProduceStream Fetch FetchBatch ListOffsets DeleteRecords CommitOffsets';
  const expected = {
    gateway: `${clientCalls} GetTopicMetadata ElectLeaders`,
    broker: `${clientCalls} ResetOffsets GetPartitionLeader`,
    'broker-internal': 'ReplicateData ReplicateStream',
    controller: 'TransferLeadership ElectLeaders',
  };
  for (const [listener, names] of Object.entries(expected)) {
    for (const name of names.split(' ')) assert.ok(failed.has(`${listener} ${name}`), `${name} on ${listener}`);
  }
});
