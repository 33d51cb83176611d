/** Starts what all rows share: a secured cluster, and a single server, which alone can issue invitations. */
import { pathToFileURL } from 'node:url';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { credentials } from '@grpc/grpc-js';
import { temporaryFolder } from '../../../../packages/testkit/src/temporary-folder.ts';
import { planHeldCluster } from '../../../lifecycle/testing/held-cluster.ts';
import { createFixtures } from '../../../lifecycle/testing/walk.ts';
import { stubsOf } from '../../testing/stubs.ts';

export type Cluster = Awaited<ReturnType<typeof startCluster>>;

/** Topics are on broker 1, broker 2 receives reassignments, and broker 3 is down unless a row starts it. */
export async function startCluster(stack: AsyncDisposableStack) {
  const broker = {
    'backup.url': pathToFileURL(temporaryFolder(stack)).href,
    'groups.partitions': 1,
    'groups.replication-factor': 1,
    'transactions.partitions': 1,
    'transactions.replication-factor': 1,
  };
  const controller = { 'raft.election-timeout-ms': 3_000 };
  const fleet = stack.use(
    await startFleet({ controllers: 2, brokers: 3, secure: true, settings: { broker, controller } }),
  );
  const { security, client, url } = fleet;
  await fenceSpareBroker(fleet);
  await client.admin.unregisterBroker(3);
  const resourceTypes = ['cluster', 'topic', 'group', 'transactional_id', 'token', 'user'];
  for (const resourceType of resourceTypes)
    await client.admin.acls.create({ principal: 'User:CN=stubs', operation: 'ALL', resourceType, resourceName: '*' });
  const { cert, key } = await security.issue({ client: 'stubs' });
  const ca = Buffer.from(security.ca);
  return {
    fleet,
    /** What the requests of test/lifecycle refer to. */
    facts: await createFixtures({ urls: { gateway: url }, security, controller: fleet.controller(1) }),
    rpc: stack.use(stubsOf(url, {}, credentials.createSsl(ca, Buffer.from(key), Buffer.from(cert)))),
    anonymous: stack.use(stubsOf(url, {}, credentials.createSsl(ca))),
    server: await startServer(stack),
  };
}

export async function fenceSpareBroker(fleet: Fleet): Promise<void> {
  await fleet.broker(3).kill();
  const isFenced = (id: number): boolean => fleet.controller(id).member.node.loaded.image.broker(3).state === 'fenced';
  await waitFor('the fencing of broker 3', () => isFenced(1) && isFenced(2));
}

async function startServer(stack: AsyncDisposableStack) {
  const server = { host: '127.0.0.1', port: 0, ca: () => '' };
  const { controller, broker, gateway, urls } = stack.use(await planHeldCluster('open', { server }));
  server.port = Number(new URL(urls.gateway).port);
  for (const node of [controller, broker, gateway]) await node.start();
  await gateway.member.whenReady(new AbortController().signal);
  return stack.use(stubsOf(urls.gateway));
}
