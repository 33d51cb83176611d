/** Data that has been secured does not start open. The open nodes keep their certificates, so they can reach the secured ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { prepareLocalSecurity } from '@fleetmq/certificates';
import { connect } from '@fleetmq/client/node';
import { createGateway, nodePorts } from '@fleetmq/gateway';
import { silentLogger } from '@fleetmq/shared';
import { FleetPlan, freePorts } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { configsOf } from '../../packages/testkit/src/fleet/settings.ts';
import { temporaryFolder } from '../../packages/testkit/src/temporary-folder.ts';
import { createBroker } from '../../services/broker/src/broker.ts';
import { createController } from '../../services/controller/src/controller.ts';
import { valuesOf, write } from '../backup/cluster.ts';

const size = { controllers: 1, brokers: 1 };
const refusal = { code: 'INVALID_CONFIG', message: /has been secured.*security\.confirm-open/ };
const confirmed = { controller: { 'security.confirm-open': true } };

test('a secured cluster starts open only once that is confirmed, and can be secured again', async () => {
  await using stack = new AsyncDisposableStack();
  const storage = { folder: temporaryFolder(stack) };
  const start = (options) => startFleet({ ...size, storage, ...options });
  {
    await using open = await start({});
    await open.client.admin.topics.create('salaries');
    await write(open.client, 'salaries', ['ann 5000']);
  }
  for (let round = 0; round < 2; round++) {
    await assert.rejects(start({ secure: true, settings: confirmed }), /confirm-open contradicts/);
    await (await start({ secure: true }))[Symbol.asyncDispose]();
    await assert.rejects(start({}), refusal);
    await (await start({ settings: confirmed }))[Symbol.asyncDispose]();
    await using open = await start({});
    assert.deepEqual(await valuesOf(open.client, 'salaries'), ['ann 5000']);
  }
});

test('an open broker or gateway among secured nodes serves nothing, and asks to be stopped', async () => {
  await using stack = new AsyncDisposableStack();
  const dataFolder = temporaryFolder(stack);
  const files = await prepareLocalSecurity(dataFolder, size);
  const ports = await freePorts(size);
  const secured = new FleetPlan({ ports, dataFolder, security: files });
  const open = new FleetPlan({ ports, dataFolder, security: { ...files, mode: 'open' } });
  const controller = stack.use(await createController(configsOf.controller(secured.flagsOf('controller', 1))));
  await waitFor('the token keys', () => controller.node.stateMachine.image.security.list('token-key').length > 0);

  const stopping = new AbortController();
  const onSecuredData = (error) => stopping.abort(error);
  await assert.rejects(
    createBroker(configsOf.broker(open.flagsOf('broker', 1)), { stopping: stopping.signal, onSecuredData }),
  );
  assert.match(stopping.signal.reason.message, refusal.message);

  const found = Promise.withResolvers();
  const gatewayPorts = { ...nodePorts(silentLogger), onSecuredData: found.resolve };
  stack.use(await createGateway(configsOf.gateway(open.flagsOf('gateway', 1)), gatewayPorts));
  assert.match((await found.promise).message, refusal.message);
  const listTopics = async () => {
    await using client = await connect({ url: open.url, tls: { ca: files.ca }, timeoutMs: 500 });
    await client.admin.topics.list();
  };
  await assert.rejects(listTopics());
});

test("an open cluster restores a secured cluster's backup only if that is confirmed", async () => {
  await using stack = new AsyncDisposableStack();
  const url = pathToFileURL(temporaryFolder(stack)).href;
  {
    await using secured = await startFleet({ ...size, secure: true, settings: { broker: { 'backup.url': url } } });
    await secured.client.admin.topics.create('salaries');
    await write(secured.client, 'salaries', ['ann 5000']);
    await secured.client.admin.backup.sync();
  }
  await using open = await startFleet({ ...size, settings: { broker: { 'backup.restore-url': url } } });
  const { backup } = open.client.admin;
  for (const options of [{}, { topic: 'salaries' }])
    await assert.rejects(backup.plan(options), { code: 'INVALID_REQUEST', message: /secured.*--confirm-open/ });
  await backup.restore((await backup.plan({ confirmOpen: true })).restoreId);
  assert.deepEqual(await valuesOf(open.client, 'salaries'), ['ann 5000']);
});
