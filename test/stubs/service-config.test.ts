/** The published service config retries reads, and never a call that changes something. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MethodOptions_IdempotencyLevel } from '@bufbuild/protobuf/wkt';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { serviceRoutes, startRpcServer, typedRoutes } from '@fleetmq/rpc';
import { DomainError } from '@fleetmq/shared';
import { methodTable } from '../../packages/rpc/src/call/method-table.ts';
import { root } from '../../scripts/tools.ts';
import { stubsOf } from './testing/stubs.ts';

const config = readFileSync(join(root, 'proto/grpc-service-config.json'), 'utf8');

/** The method table also calls some writes safe, but only when a gateway repeats them. */
const readingName = /^(Await|Check|Describe|Evaluate|Fetch|Find|Get|History|List|Subscribe|WhoAmI)/;

test('it lists exactly the reads, all of which the method table allows to be retried', async () => {
  const reads = [];
  for (const file of globSync('gen/es/{client/*,controller/admin_pb.ts}', { cwd: root })) {
    const services = Object.values(await import(join(root, file))).filter(({ kind }) => kind === 'service');
    for (const { name, localName, idempotency, parent } of services.flatMap(({ methods }) => methods)) {
      if (!readingName.test(name) && idempotency !== MethodOptions_IdempotencyLevel.NO_SIDE_EFFECTS) continue;
      const traits = methodTable[parent.typeName]?.[localName];
      if (traits !== undefined) assert.deepEqual([traits.retry, traits.doneCode], ['safe', undefined], name);
      reads.push(`${parent.typeName}/${name}`);
    }
  }
  const names = JSON.parse(config).methodConfig.flatMap(({ name }) => name);
  assert.deepEqual(names.map(({ service, method }) => `${service}/${method}`).sort(), reads.sort());
});

/** Calls a method of a server that always fails, and returns when each attempt arrived. */
async function attemptsOf(name, error) {
  const attempts = [];
  const fail = () => {
    attempts.push(performance.now());
    throw error;
  };
  const handlersOf = ({ methods }) => Object.fromEntries(methods.map(({ localName }) => [localName, fail]));
  const services = [
    serviceRoutes(ProducerService, handlersOf(ProducerService), {}),
    serviceRoutes(ConsumerService, handlersOf(ConsumerService), {}),
    typedRoutes(AdminService, handlersOf(AdminService)),
  ];
  await using server = await startRpcServer({ listen: { host: '127.0.0.1', port: 0 }, services });
  using rpc = stubsOf(server.address.url, { 'grpc.service_config': config });
  await assert.rejects(name === 'Subscribe' ? rpc.Subscribe({}).toArray() : rpc[name]({}), { details: error.message });
  return attempts;
}

test('grpc-js retries a read five times, on the lane and through Connect, but sends a write once', async () => {
  const expected = { Fetch: 5, Subscribe: 5, DescribeTopic: 5, Produce: 1, JoinGroup: 1, CreateTopic: 1 };
  for (const code of ['NOT_AVAILABLE', 'LIMIT_EXCEEDED']) {
    const error = new DomainError(code, 'not now', { retryAfterMs: 1 });
    for (const [name, count] of Object.entries(expected))
      assert.equal((await attemptsOf(name, error)).length, count, `${name} after ${code}`);
  }
});

test("grpc-js waits for the server's delay, and does not resend a request that is too large", async () => {
  const throttled = new DomainError('LIMIT_EXCEEDED', 'over the quota', { retryAfterMs: 400 });
  const [first, second] = await attemptsOf('DescribeTopic', throttled);
  assert.ok(second - first >= 390, 'the backoff alone is at most 300 ms');
  assert.equal((await attemptsOf('Fetch', new DomainError('REQUEST_TOO_LARGE', 'too large'))).length, 1);
});
