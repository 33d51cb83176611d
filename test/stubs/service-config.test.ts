/** The published service config retries only the calls for which that is harmless, and a server never shortens its backoff. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MethodOptions_IdempotencyLevel } from '@bufbuild/protobuf/wkt';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { serviceRoutes, startRpcServer, typedRoutes } from '@fleetmq/rpc';
import { DomainError } from '@fleetmq/shared';
import { methodTable } from '../../packages/rpc/src/call/method-table.ts';
import { root } from '../../scripts/tools.ts';
import { stubsOf } from './testing/stubs.ts';

const config = readFileSync(join(root, 'proto/grpc-service-config.json'), 'utf8');

/** The method table also calls some writes safe, but only when a gateway repeats them. */
const readingName = /^(Await|Check|Describe|Evaluate|Fetch|Find|Get|History|List|Subscribe|WhoAmI)/;

test('it lists exactly the reads, which the method table allows to be retried, and fleetmq.v1 without Publish and Work', async () => {
  const reads = [];
  for (const file of globSync('gen/es/{client/*,controller/admin_pb.ts}', { cwd: root })) {
    const services = Object.values(await import(join(root, file))).filter(({ kind }) => kind === 'service');
    for (const { name, localName, idempotency, parent } of services.flatMap(({ methods }) => methods)) {
      if (!readingName.test(name) && idempotency !== MethodOptions_IdempotencyLevel.NO_SIDE_EFFECTS) continue;
      const traits = methodTable[parent.typeName]?.[localName];
      assert.deepEqual([traits?.retry, traits?.doneCode], ['safe', undefined], name);
      reads.push(`${parent.typeName}/${name}`);
    }
  }
  const harmless = MessageService.methods.filter(({ name }) => name !== 'Publish' && name !== 'Work');
  const expected = [...reads, ...harmless.map(({ name }) => `${MessageService.typeName}/${name}`)];
  const names = JSON.parse(config).methodConfig.flatMap(({ name }) => name);
  assert.deepEqual(names.map(({ service, method }) => `${service}/${method}`).sort(), expected.sort());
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
    serviceRoutes(MessageService, handlersOf(MessageService), {}),
    typedRoutes(AdminService, handlersOf(AdminService)),
  ];
  await using server = await startRpcServer({ listen: { host: '127.0.0.1', port: 0 }, services });
  using rpc = stubsOf(server.address.url, { 'grpc.service_config': config });
  await assert.rejects(name === 'Subscribe' ? rpc.Subscribe({}).toArray() : rpc[name]({}), { details: error.message });
  return attempts;
}

/** The config's backoff starts at 250 ms less 20% of jitter, and doubles. A timer may fire a little early. */
function assertBacksOff(attempts, retryAfterMs) {
  for (let retry = 1; retry < attempts.length; retry++) {
    const waitedMs = attempts[retry] - attempts[retry - 1];
    const leastMs = Math.max(retryAfterMs, 200 * 2 ** (retry - 1));
    assert.ok(waitedMs >= leastMs - 10, `retry ${retry} came after ${waitedMs} ms instead of ${leastMs}`);
  }
}

test('grpc-js retries a safe call five times, on the lane and through Connect, but sends any other once', async () => {
  const retried = ['Fetch', 'Subscribe', 'DescribeTopic', 'Pull', 'MessageService.GetJob'];
  const sentOnce = ['Produce', 'JoinGroup', 'CreateTopic', 'Publish', 'Work'];
  async function check(name, code) {
    const attempts = await attemptsOf(name, new DomainError(code, 'not now', { retryAfterMs: 1 }));
    assert.equal(attempts.length, retried.includes(name) ? 5 : 1, `${name} after ${code}`);
    assertBacksOff(attempts, 1);
  }
  const names = [...retried, ...sentOnce];
  await Promise.all(names.flatMap((name) => [check(name, 'NOT_AVAILABLE'), check(name, 'LIMIT_EXCEEDED')]));
});

test("grpc-js waits for the longer of the server's delay and its backoff, and does not resend a request that is too large", async () => {
  const throttled = new DomainError('LIMIT_EXCEEDED', 'over the quota', { retryAfterMs: 400 });
  assertBacksOff(await attemptsOf('DescribeTopic', throttled), 400);
  assert.equal((await attemptsOf('Fetch', new DomainError('REQUEST_TOO_LARGE', 'too large'))).length, 1);
});
