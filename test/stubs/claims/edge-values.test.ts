/**
 * No number, time or enum value in a request makes a server fail. Starting from a valid request of each client-facing
 * RPC, this sets one field at a time to the edge values of its type.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clone, create, fromBinary, ScalarType, toBinary } from '@bufbuild/protobuf';
import { startFleet } from '@fleetmq/testkit';
import { methods } from '../../contract/testing/contract.ts';
import { fixtures } from '../../lifecycle/testing/probe.ts';
import { requestsOf } from '../../lifecycle/testing/rpc-requests.ts';
import { definitions, stubsOf } from '../testing/stubs.ts';
import { complaintLog } from './testing/complaints.ts';
import { grpcCaller } from './testing/raw-calls.ts';

const times = [
  {},
  { seconds: -1n },
  { nanos: 1 },
  { seconds: 1n, nanos: 500_500 },
  { seconds: 253_402_300_799n },
  { seconds: 2n ** 63n - 1n },
  { seconds: -(2n ** 63n) },
];
const numbers = {
  [ScalarType.UINT32]: [0, 2 ** 32 - 1],
  [ScalarType.UINT64]: [0n, 2n ** 53n - 1n, 2n ** 64n - 1n],
  [ScalarType.INT64]: [-(2n ** 63n), 2n ** 63n - 1n],
  [ScalarType.FLOAT]: [-1, Number.NaN],
};

function edgesOf(field) {
  if (field.enum !== undefined) return [99, -1];
  if (!/^google\.protobuf\.(Duration|Timestamp)$/.test(field.message?.typeName)) return numbers[field.scalar] ?? [];
  return times.map((time) => create(field.message, time));
}

/** Yields `[description, message]` for each copy of `message` that differs from it in one field, at any depth. */
function* variantsOf(schema, message) {
  for (const field of schema.fields.filter(({ name, fieldKind }) => name !== 'version' && fieldKind !== 'map')) {
    const { oneof, localName, name, fieldKind } = field;
    const chosen = oneof && message[oneof.localName];
    const [current] = [oneof ? chosen.case === localName && chosen.value : message[localName]].flat();
    const values = edgesOf(field).map((value) => [
      ` = ${value.$typeName ? `${value.seconds} s ${value.nanos} ns` : value}`,
      value,
    ]);
    const canBeAbsent = fieldKind === 'message' && current;
    if (values.length === 0 && current?.$typeName) values.push(...variantsOf(field.message, current));
    if (canBeAbsent && !oneof) values.push([' absent', undefined]);
    for (const [description, value] of values) {
      const copy = clone(schema, message);
      if (oneof) copy[oneof.localName] = { case: localName, value };
      else copy[localName] = fieldKind === 'list' ? [value] : value;
      yield [`.${name}${description}`, copy];
    }
  }
}

/** The others change the members of the cluster, and would have it call an address. */
const swept = methods.filter(
  ({ parent, name }) =>
    definitions[`${parent.name}.${name}`]?.path === `/${parent.typeName}/${name}` && !/Controller|Server/.test(name),
);

test('no edge value is reported or logged as an error of the server', async () => {
  const log = complaintLog();
  const { topic, queue, group } = fixtures;
  await using fleet = await startFleet({
    controllers: 1,
    brokers: 1,
    topics: { [topic]: { partitions: 1, config: { erasable: 'true' } } },
    settings: { broker: { 'groups.partitions': 1 } },
    logger: log.logger,
  });
  await fleet.client.admin.queues.create(queue, { partitions: 1, keepResultsMs: 3_600_000 });
  await fleet.client.producer().send(topic, '{}', { key: 'key' });
  await fleet.client.queue(queue).add('job');
  await fleet.client.admin.groups.reset(group, 'earliest', { partitions: [{ topic, partition: 0 }] });
  using rpc = stubsOf(fleet.url);
  const { topics, clusterId } = await rpc.GetTopicMetadata({ topics: [topic, queue] });
  const [topicId, queueId] = topics.map((each) => each.topic.topicId);
  const facts = { clusterId, topicId, queueId, controllerPort: 0, login: '' };
  await rpc.InitTransaction({ transactionalId: 'first' });
  log.take();

  const faults = [];
  for (const [listener, url] of Object.entries({ gateway: fleet.url, broker: `http://${fleet.brokers[0]}` })) {
    using caller = grpcCaller(url);
    for (const method of swept) {
      const definition = definitions[`${method.parent.name}.${method.name}`];
      const variants = new Map(
        requestsOf(method, facts).flatMap((bytes) => [...variantsOf(method.input, fromBinary(method.input, bytes))]),
      );
      const calls = [...variants].map(async ([description, message]) => {
        // The deadline ends the calls that wait.
        const call = caller.start(definition, [toBinary(method.input, message)], { timeoutMs: 500 });
        call.halfClose();
        const status = await call.ended;
        const responses = JSON.stringify(call.responses.map(definition.responseDeserialize));
        if (status === 'INTERNAL' || status === 'UNKNOWN' || responses.includes('UNKNOWN_ERROR'))
          faults.push(`${listener}: ${method.name}${description}: ${status}`);
      });
      await Promise.all(calls);
      // Some requests rightly raise a condition, such as that of an unfinished import.
      const lines = log.take().filter((line) => !line.includes('"condition":'));
      faults.push(...lines.map((line) => `${listener}: ${method.name}: ${line}`));
    }
  }
  assert.deepEqual(faults, []);
});
