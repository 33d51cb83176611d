import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { emptyCluster, type MetadataEvent, MetadataImage } from '@fleetmq/metadata';
import { DomainError, type MetadataVersion, type TopicId } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { someBroker, somePartition } from '../src/testing/histories.ts';
import { MetadataWatch, type MetadataWatchOptions } from './index.ts';
import { FakeController } from './testing/fake-controller.ts';
import { ports, soon } from './testing/ports.ts';

const cluster = (clusterId: string, level = 24): MetadataEvent => ({
  kind: 'cluster-changed',
  cluster: { ...emptyCluster, clusterId, features: new Map([['metadata.version', level]]) },
});
const broker = (brokerId: number, value = 1): MetadataEvent => ({
  kind: 'broker-changed',
  broker: someBroker(brokerId, value),
});
const topicId = 'a'.repeat(32) as TopicId;
const topic: readonly MetadataEvent[] = [
  { kind: 'topic-changed', topic: { topicId, name: 'orders', config: new Map(), internal: false, partitionCount: 2 } },
  { kind: 'partition-changed', partition: somePartition(topicId, 0, 1) },
  { kind: 'partition-changed', partition: somePartition(topicId, 1, 1) },
];

function watching(
  controllers: readonly FakeController[],
  options: Partial<MetadataWatchOptions> = {},
  minVersion = 0,
): MetadataWatch {
  const watch = new MetadataWatch({
    controllers: controllers.map((_, index) => ({ controllerId: index + 1, host: 'controller', port: index + 1 })),
    transportOf: ({ port }) => (controllers[port - 1] as FakeController).transport,
    watcher: 'test',
    backoff: { baseMs: 2, maxMs: 10 },
    silenceMaxMs: 3_600_000,
    ...ports,
    ...options,
  });
  watch.start(minVersion);
  return watch;
}

describe('metadata watch', () => {
  test('begins with a snapshot and follows every change', async () => {
    const controller = new FakeController();
    controller.append(3, cluster('c'), broker(1));
    await using watch = watching([controller]);
    assert.equal(watch.ageMs(), Number.POSITIVE_INFINITY);
    await watch.waitForVersion(3, soon());
    controller.append(4, ...topic);
    const changedAtMs = ports.clock.monotonicMs();
    controller.append(7);
    await watch.waitForVersion(7, soon());
    assert.deepEqual(watch.image.snapshot(), controller.image.snapshot());
    assert.equal(watch.leaderId, 1);
    assert.ok(watch.ageMs() <= ports.clock.monotonicMs() - changedAtMs);
  });

  test('a node that serves clients loads no metadata until it has been migrated', async () => {
    const controller = new FakeController();
    controller.append(3, cluster('c', 23), broker(1));
    await using watch = watching([controller], { servesClients: true });
    await waitFor('a second attempt', () => controller.requests.length > 1);
    assert.equal(watch.isLoaded, false);
    controller.append(4, cluster('c', 24));
    await watch.waitForVersion(4, soon());
    assert.deepEqual(watch.image.snapshot(), controller.image.snapshot());
  });

  test('P45: a locked image refuses every read until it has the minimum version', async () => {
    const controller = new FakeController();
    controller.append(3, cluster('c'), broker(1));
    await using watch = watching([controller], { servesClients: true }, 4);
    const { image } = watch;
    await waitFor('a second attempt', () => controller.requests.length > 1);
    assert.equal(image.version, 0);
    const reads = [() => image.cluster, () => image.security, () => image.topicByName('orders'), () => image.brokers()];
    for (const read of reads) assert.throws(read, { code: 'NOT_AVAILABLE', retriable: true });
    controller.append(4, ...topic);
    await watch.waitForVersion(4, soon());
    assert.deepEqual(image.snapshot(), controller.image.snapshot());
  });

  test('returns to the controller of its own process, and announces a new leader', async () => {
    const [remote, local] = [new FakeController(), new FakeController()];
    Object.assign(local, { term: 2, leaderId: 2 });
    let localId = 0;
    const leaders: number[] = [];
    for (const each of [remote, local]) each.append(3, cluster('c'));
    await using watch = watching([remote, local], { localControllerId: () => localId });
    watch.onNewLeader((leaderId) => leaders.push(leaderId));
    await watch.waitForVersion(3, soon());
    assert.equal(local.requests.length, 0);
    localId = 2;
    for (const each of [remote, local]) each.append(4, broker(1));
    local.append(5, broker(2));
    local.append(6, broker(3));
    await watch.waitForVersion(6, soon());
    assert.deepEqual(leaders, [2]);
    assert.equal(local.requests.length, 1);
  });

  test('an image that is not locked is empty until it is loaded', async () => {
    await using watch = watching([new FakeController()]);
    assert.deepEqual(watch.image.topics(), []);
  });

  test('fails over to discovered controllers, and keeps the configured ones as a fallback', async () => {
    const [first, second, third] = [new FakeController(), new FakeController(), new FakeController()];
    const address = (port: number) => ({ controllerId: port, host: 'controller', port });
    first.controllers = [address(2), address(3)];
    for (const each of [first, second, third]) each.append(3, cluster('c'), broker(1));
    await using watch = watching([first, second, third], { controllers: [address(1)] });
    assert.deepEqual(watch.controllers, [address(1)]);
    await watch.waitForVersion(3, soon());
    assert.deepEqual(watch.controllers, [address(2), address(3), address(1)]);
    first.goDown();
    second.goDown();
    third.append(4, ...topic);
    await watch.waitForVersion(4, soon());
    // This controller reports no addresses, so the watch keeps the ones that it has.
    assert.deepEqual(watch.controllers, [address(2), address(3), address(1)]);
  });

  test('finds the current controller among stale ones, whichever controllers they advertise', async () => {
    const [first, second, third] = [new FakeController(), new FakeController(), new FakeController()];
    const address = (port: number) => ({ controllerId: port, host: 'controller', port });
    for (const each of [first, second, third]) each.append(3, cluster('c'), broker(1));
    // These two send every watcher their complete but outdated snapshot, and nothing after it.
    for (const each of [first, second]) each.oldest = 100;
    first.controllers = [address(3)];
    second.controllers = [address(1), address(3)];
    third.append(4, ...topic);
    await using watch = watching([first, second, third], { silenceMaxMs: 20 });
    await watch.waitForVersion(4, soon());
    assert.ok(first.requests.length + second.requests.length < 10);
  });

  test('applies a multi-part snapshot only after its last part', async () => {
    const controller = new FakeController();
    controller.itemsPerPart = 1;
    controller.append(3, cluster('c'), broker(1), broker(2), ...topic);
    await using watch = watching([controller]);
    const versions: number[] = [];
    watch.onChange((_, version) => versions.push(version));
    await watch.waitForVersion(1, soon());
    assert.deepEqual(watch.image.snapshot(), controller.image.snapshot());
    assert.deepEqual(versions, [3]);
  });

  test('resumes at another controller from the version that it has, and listeners see each change once', async () => {
    const [first, second] = [new FakeController(), new FakeController()];
    const history = [
      [3, [cluster('c'), broker(1)]],
      [4, topic],
      [5, [broker(2)]],
    ] as const;
    for (const [version, events] of history) second.append(version, ...events);
    for (const [version, events] of history.slice(0, 2)) first.append(version, ...events);
    await using watch = watching([first, second]);
    const mirror = new MetadataImage();
    watch.onChange((events, version) => mirror.apply(version, events));
    await watch.waitForVersion(4, soon());
    first.goDown();
    await watch.waitForVersion(5, soon());
    assert.deepEqual(
      second.requests.map((request) => request.fromVersion),
      [4n],
    );
    assert.deepEqual(mirror.snapshot(), second.image.snapshot());
    assert.equal(second.requests[0]?.watcher, 'test');
  });

  test('receives a snapshot if the history is gone, and reports only the difference to listeners', async () => {
    const [first, second] = [new FakeController(), new FakeController()];
    first.append(3, cluster('c'), broker(1), broker(2));
    second.append(9, cluster('c'), broker(1), broker(3), ...topic);
    second.oldest = 9;
    await using watch = watching([first, second]);
    await watch.waitForVersion(3, soon());
    const kinds: string[] = [];
    watch.onChange((events) => kinds.push(...events.map((event) => event.kind)));
    first.goDown();
    await watch.waitForVersion(9, soon());
    assert.deepEqual(watch.image.snapshot(), second.image.snapshot());
    const changes = ['broker-changed', 'topic-changed', 'partition-changed', 'partition-changed', 'broker-removed'];
    assert.deepEqual(kinds, changes);
  });

  test('never goes back to an older version, and catches up once that controller does', async () => {
    const [ahead, behind] = [new FakeController(), new FakeController()];
    ahead.append(3, cluster('c'), broker(1));
    ahead.append(8, broker(1, 8));
    behind.append(3, cluster('c'), broker(1));
    await using watch = watching([ahead, behind]);
    await watch.waitForVersion(8, soon());
    ahead.goDown();
    await waitFor('the other controller is asked', () => behind.requests.length > 0);
    behind.append(8, broker(1, 8));
    behind.append(9, broker(2));
    await watch.waitForVersion(9, soon());
    assert.equal(watch.image.broker(1 as never)?.brokerEpoch, 8);
    assert.deepEqual(watch.image.snapshot(), behind.image.snapshot());
  });

  test('disconnects from a silent controller', async () => {
    const [silent, talking] = [new FakeController(), new FakeController()];
    silent.isSilent = true;
    talking.append(3, cluster('c'));
    await using watch = watching([silent, talking], { silenceMaxMs: 20 });
    await watch.waitForVersion(3, soon());
    assert.equal(silent.requests.length > 0, true);
  });

  test('keeps the leader of the newest term', async () => {
    const [newer, older] = [new FakeController(), new FakeController()];
    newer.append(3, cluster('c'));
    older.append(3, cluster('c'));
    Object.assign(newer, { term: 5, leaderId: 2 });
    Object.assign(older, { term: 4, leaderId: 1 });
    await using watch = watching([newer, older]);
    await watch.waitForVersion(3, soon());
    newer.goDown();
    older.append(4, broker(1));
    await watch.waitForVersion(4, soon());
    assert.equal(watch.leaderId, 2);
  });

  test("refuses another cluster's metadata, even if its versions appear to follow on", async () => {
    const [ours, foreign] = [new FakeController(), new FakeController()];
    ours.append(3, cluster('ours'));
    foreign.append(3, cluster('foreign'));
    foreign.append(4, broker(9));
    await using watch = watching([ours, foreign]);
    await watch.waitForVersion(3, soon());
    ours.goDown();
    await waitFor('the foreign controller is asked twice', () => foreign.requests.length > 1);
    assert.equal(watch.image.cluster.clusterId, 'ours');
    assert.equal(watch.version, 3);
  });

  test('reports when all known controllers now belong to another cluster', async () => {
    const controllers = [new FakeController(), new FakeController()];
    for (const each of controllers) each.append(3, cluster('old'));
    const told = Promise.withResolvers<DomainError>();
    await using watch = watching(controllers, { onOtherCluster: told.resolve });
    await watch.waitForVersion(3, soon());
    const [first, second] = controllers as [FakeController, FakeController];
    second.append(4, cluster('new'));
    first.goDown();
    await waitFor('the other one is asked twice', () => second.requests.length > 1);
    let isTold = false;
    void told.promise.then(() => {
      isTold = true;
    });
    await waitFor('the first one is asked again', () => first.requests.length > 2);
    assert.equal(isTold, false);
    first.isDown = false;
    first.append(4, cluster('new'));
    const asked = first.requests.length;
    await waitFor('both have reported another cluster', () => first.requests.length > asked + 3);
    assert.equal(isTold, false, 'controllers that have lost their disks have no brokers');
    for (const each of controllers) each.append(5, broker(1));
    assert.equal((await told.promise).code, 'WRONG_CLUSTER');
    assert.equal(watch.image.cluster.clusterId, 'old');
  });

  test('does not mistake its own controllers for another cluster when they return', async () => {
    const [ours, foreign] = [new FakeController(), new FakeController()];
    ours.append(3, cluster('ours'), broker(1));
    foreign.append(3, cluster('foreign'));
    let current = ours;
    const told: DomainError[] = [];
    const transportOf = () => {
      // Ours return between the refusal and the question about brokers.
      if (foreign.requests.length > 0) [current, ours.isDown] = [ours, false];
      return current.transport;
    };
    await using watch = watching([ours], { transportOf, onOtherCluster: (error) => told.push(error) });
    await watch.waitForVersion(3, soon());
    current = foreign;
    ours.goDown();
    await waitFor('the watch to resume', () => ours.requests.length > 2);
    assert.deepEqual(told, []);
  });

  const limits = { produceBytesPerSecond: 1, consumeBytesPerSecond: 0, requestMsPerSecond: 0 };
  const counts = { totalPartitions: 1, donePartitions: 0, cancelledPartitions: 0 };
  const extraItems = {
    brokers: broker(2),
    reassignments: {
      kind: 'reassignment-changed',
      reassignment: { reassignmentId: topicId, startedAtMs: 1, endedAtMs: 0, ...counts },
    },
    'security entries': { kind: 'security-changed', entry: { kind: 'quota', user: 'a', clientId: '', ...limits } },
  };
  for (const [name, extra] of Object.entries(extraItems)) {
    test(`counts ${name} towards the limit of a snapshot`, async () => {
      const [large, small] = [new FakeController(), new FakeController()];
      large.append(9, cluster('c'), broker(1), extra);
      small.append(3, cluster('c'), broker(1));
      await using watch = watching([large, small], { snapshotItemsMax: 1 });
      await watch.waitForVersion(3, soon());
      assert.equal(watch.version, 3);
    });
  }

  test('ends a wait when the version arrives, the signal aborts, the timeout expires or the watch stops', async () => {
    const controller = new FakeController();
    controller.append(3, cluster('c'));
    const watch = watching([controller], { waitersMax: 2 });
    await watch.waitForVersion(3, soon());
    const gone = new AbortController();
    const cancelled = watch.waitForVersion(4, gone.signal);
    const stopped = watch.waitForVersion(5, soon());
    await assert.rejects(watch.waitForVersion(6, soon()), { code: 'LIMIT_EXCEEDED' });
    gone.abort(new DomainError('CANCELLED', 'gone'));
    await assert.rejects(cancelled, { code: 'CANCELLED' });
    const rejection = assert.rejects(stopped, { code: 'SHUTTING_DOWN' });
    await watch.stop();
    await rejection;
    await assert.rejects(watch.waitForVersion(7 as MetadataVersion, soon()), { code: 'SHUTTING_DOWN' });
  });
});
