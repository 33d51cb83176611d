/** Runs a table of claims against one cluster. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { startFleet } from '@fleetmq/testkit';
import { credentials } from '@grpc/grpc-js';
import { temporaryFolder } from '../../../../packages/testkit/src/temporary-folder.ts';
import { stubsOf, withInlineErrors } from '../../testing/stubs.ts';
import { comments } from './comments.ts';

/** Every cluster has the empty topic `quiet`. `options` are those of `startFleet`, and `hasBackup`. `prepare` gets the gateway's stubs and the cluster. */
export async function runTable({ rows, options: { hasBackup, ...options }, prepare }) {
  const files = new AsyncDisposableStack();
  const backup = hasBackup && { 'backup.url': pathToFileURL(temporaryFolder(files)).href };
  const broker = { 'groups.partitions': 1, 'transactions.partitions': 1, ...backup };
  const fleet = await startFleet({
    controllers: 1,
    brokers: 1,
    ...options,
    topics: { quiet: { partitions: 1 }, ...options.topics },
    settings: { ...options.settings, broker: { ...broker, ...options.settings?.broker } },
  });
  const channelCredentials = fleet.security && (await administratorOf(fleet));
  const stubs = {
    gateway: withInlineErrors(stubsOf(fleet.url, {}, channelCredentials)),
    broker: withInlineErrors(stubsOf(`http://${fleet.brokers[0]}`, {}, channelCredentials)),
  };
  after(async () => {
    for (const rpc of Object.values(stubs)) rpc[Symbol.dispose]();
    await fleet[Symbol.asyncDispose]();
    await files.disposeAsync();
  });
  const roundTrips = async (count = 4) => {
    const partitions = [{ topicPartition: { topic: 'quiet' } }];
    for (let round = 0; round < count; round++) await stubs.gateway.ListOffsets({ partitions });
  };
  const cluster = {
    fleet,
    gateway: stubs.gateway,
    roundTrips,
    assertLasts: (...parameters) => assertLasts(fleet.clock, roundTrips, ...parameters),
  };
  await prepare?.(stubs.gateway, cluster);
  for (const { field, quote, check, listeners } of rows) {
    for (const listener of listeners) {
      test(`${field} at the ${listener}: ${quote}`, async () => {
        assert.ok(comments.get(field)?.includes(quote), `the comment is now: ${comments.get(field)}`);
        await check(stubs[listener], cluster);
      });
    }
  }
}

async function administratorOf({ security, client }) {
  for (const resourceType of ['cluster', 'topic', 'group', 'token', 'user'])
    await client.admin.acls.create({ principal: 'User:CN=stubs', operation: 'ALL', resourceType, resourceName: '*' });
  const { cert, key } = await security.issue({ client: 'stubs' });
  return credentials.createSsl(Buffer.from(security.ca), Buffer.from(key), Buffer.from(cert));
}

/**
 * Asserts that `wait` takes `ms` on the cluster's clock, to within a tenth. Apart from that clock, it counts only round
 * trips, which a busy machine slows down as much as it does the call. A call that fails early counts as too short.
 */
async function assertLasts(clock, roundTrips, ms, wait, hasBegun = () => true) {
  const startMs = clock.monotonicMs();
  let end: { afterMs: number; outcome: unknown } | undefined;
  const note = (outcome) => {
    end = { afterMs: clock.monotonicMs() - startMs, outcome };
  };
  wait().then(() => note('a response'), note);
  do await roundTrips();
  while (!hasBegun() && end === undefined);
  const waitingMs = clock.monotonicMs();
  for (const share of [0.8, 1]) {
    if (end !== undefined) break;
    clock.advance(Math.max(0, Math.ceil(waitingMs + share * ms - clock.monotonicMs())));
    await roundTrips(2);
  }
  for (let round = 0; round < 300 && end === undefined; round++) await roundTrips(1);
  assert.ok(end !== undefined, `it still waits after ${ms} ms`);
  assert.ok(end.afterMs >= 0.9 * ms, `it ended after ${end.afterMs} ms instead of ${ms} ms, with ${end.outcome}`);
  if (ms === 0) assert.equal(end.outcome, 'a response');
}
