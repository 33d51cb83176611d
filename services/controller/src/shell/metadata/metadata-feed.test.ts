import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { fromBinary } from '@bufbuild/protobuf';
import { type WatchMetadataResponse, WatchMetadataResponseSchema } from '@fleetmq/gen/controller/cluster';
import {
  type ClusterImage,
  joinSnapshotParts,
  type MetadataEvent,
  MetadataImage,
  type TopicImage,
} from '@fleetmq/metadata';
import { eventFromProto, SnapshotPages, snapshotFromProto } from '@fleetmq/metadata/wire';
import type { MetadataVersion, Term } from '@fleetmq/shared';
import { DomainError, silentLogger } from '@fleetmq/shared';
import { nodeTimers } from '@fleetmq/shared/node';
import { encodeWatchMessage, type WatchMessage } from '../../wire/watch.ts';
import { LeadershipState } from '../raft/leadership.ts';
import { MetadataFeed, type MetadataFeedOptions } from './metadata-feed.ts';

class Fixture {
  readonly image = new MetadataImage();
  readonly pages = new SnapshotPages(this.image);
  readonly leadership = new LeadershipState(new Map(), { role: 'StateFollower', leaderId: 2, term: 5 as Term });
  readonly feed: MetadataFeed;
  readonly stopping = new AbortController();

  constructor(options: Partial<MetadataFeedOptions> = {}) {
    this.feed = new MetadataFeed({
      controllers: () => [],
      isMember: () => true,
      view: () => this.image,
      pages: () => this.pages,
      leadership: this.leadership,
      confirm: async () => undefined,
      timers: nodeTimers,
      logger: silentLogger,
      historyEventsMax: 5,
      partBytesMax: 200,
      answerEventsMax: 3,
      heartbeatMs: 20_000,
      patienceMs: 50,
      watchersMax: 3,
      ...options,
    });
  }

  /** Applies one metadata change with this version. */
  change(version: number): void {
    const cluster: ClusterImage = { ...this.image.cluster, clusterId: `v${version}` };
    this.apply(version, [{ kind: 'cluster-changed', cluster }]);
  }

  apply(version: number, events: readonly MetadataEvent[]): void {
    this.image.apply(version as MetadataVersion, events);
    this.pages.changed(events);
    this.feed.add(events, version as MetadataVersion, 1_000 + version);
  }

  watch(fromVersion: number, fromStamp = 0): AsyncGenerator<WatchMessage> {
    return this.feed.watch({ fromVersion, fromStamp, watcher: 'test' }, this.stopping.signal);
  }
}

/** Returns the next message, decoded as a watcher would see it. */
async function next(watch: AsyncGenerator<WatchMessage>): Promise<WatchMetadataResponse> {
  const result = await watch.next();
  assert.equal(result.done, false);
  return fromBinary(WatchMetadataResponseSchema, Buffer.concat(encodeWatchMessage(result.value as WatchMessage)));
}

function topicWith(number: number, partitionCount: number): MetadataEvent[] {
  const topicId = `${number % 10}${String(number).padStart(31, '0')}` as TopicImage['topicId'];
  const topic: TopicImage = { topicId, name: `t${number}`, config: new Map(), internal: false, partitionCount };
  const partitions = Array.from({ length: partitionCount }, (_, partition) => {
    const replicas = [1, 2, 300].map((id) => id + (partition % 3));
    const epochs = { leaderEpoch: 1, partitionEpoch: number };
    return { topicId, partition, leaderId: 1, replicas, inSyncReplicas: replicas.slice(0, 2), ...epochs };
  });
  return [
    { kind: 'topic-changed', topic },
    ...partitions.map((each): MetadataEvent => ({ kind: 'partition-changed', partition: each as never })),
  ];
}

const shape = ({ version, events, snapshot }: WatchMetadataResponse): string =>
  `${version}${snapshot === undefined ? '' : ' snapshot'} ${events.length}`;

const hasCode = (code: string) => (error: unknown) => error instanceof DomainError && error.code === code;

describe('the metadata feed', () => {
  test('a new watcher gets a snapshot, then every change', async () => {
    const fixture = new Fixture();
    fixture.change(1);
    const watch = fixture.watch(0);
    assert.equal(shape(await next(watch)), '1 snapshot 0');
    const waiting = next(watch);
    fixture.change(2);
    const news = await waiting;
    assert.equal(shape(news), '2 1');
    assert.deepEqual([news.leaderId, news.term], [2, 5n]);
    for (const version of [3, 4, 6, 9]) fixture.change(version);
    // A response holds a limited number of events, and carries the version of the last one.
    assert.equal(shape(await next(watch)), '6 3');
    assert.equal(shape(await next(watch)), '9 1');
  });

  test('a snapshot is sent in parts from a single version, and later changes follow as events', async () => {
    const fixture = new Fixture();
    for (let number = 1; number <= 12; number++) fixture.apply(number, topicWith(number, number % 5));
    const watch = fixture.watch(0);
    const parts = [await next(watch)];
    const whole = fixture.image.snapshot();
    // A change made during the transfer is not part of the snapshot.
    const more = topicWith(13, 4);
    fixture.apply(13, more);
    while (parts.at(-1)?.snapshotPart === true) parts.push(await next(watch));
    assert.ok(parts.length > 3, `${parts.length} parts`);
    const joined = joinSnapshotParts(parts.map(({ snapshot }) => snapshotFromProto(snapshot as never)));
    assert.deepEqual(joined, whole);
    assert.ok(parts.every(({ version }) => version === 12n));
    const news = await next(watch);
    assert.deepEqual(news.events.map(eventFromProto), more);
  });

  test('a watcher that reconnects resumes from its version if the history still covers it', async () => {
    const fixture = new Fixture();
    for (let version = 1; version <= 8; version++) fixture.change(version);
    const watch = fixture.watch(6);
    assert.equal(shape(await next(watch)), '6 0');
    assert.equal(shape(await next(watch)), '8 2');
    // The last five changes, 4 to 8, are kept. A watch can resume from version 3, but not from version 2.
    assert.equal(shape(await next(fixture.watch(3))), '3 0');
    assert.equal(shape(await next(fixture.watch(2))), '8 snapshot 0');
  });

  test('a slow watcher is dropped, and the history does not grow for it', async () => {
    const fixture = new Fixture();
    fixture.change(1);
    const watch = fixture.watch(1);
    await next(watch);
    for (let version = 2; version <= 20; version++) fixture.change(version);
    await assert.rejects(watch.next(), hasCode('NOT_AVAILABLE'));
    assert.equal(fixture.feed.watchers, 0);
  });

  test('installing a snapshot clears the history, and watchers start over', async () => {
    const fixture = new Fixture();
    for (let version = 1; version <= 3; version++) fixture.change(version);
    const watch = fixture.watch(3);
    await next(watch);
    fixture.image.apply(50 as MetadataVersion, []);
    fixture.feed.reset();
    await assert.rejects(watch.next(), hasCode('NOT_AVAILABLE'));
    assert.equal(shape(await next(fixture.watch(3))), '50 snapshot 0');
  });

  test('versions never decrease: a lagging node waits, and then rejects the watcher', async () => {
    const fixture = new Fixture();
    fixture.change(1);
    await assert.rejects(fixture.watch(2).next(), hasCode('NOT_AVAILABLE'));
    const patient = new Fixture({ patienceMs: 10_000 });
    patient.change(1);
    const watch = patient.watch(2);
    const first = next(watch);
    patient.change(2);
    assert.equal(shape(await first), '2 0');
  });

  test('a controller that was removed, or has not been added yet, rejects watchers immediately', async () => {
    let isMember = true;
    const fixture = new Fixture({ heartbeatMs: 5, patienceMs: 3_600_000, isMember: () => isMember });
    fixture.change(1);
    const watch = fixture.watch(1);
    await next(watch);
    isMember = false;
    fixture.leadership.update({ role: 'StateFollower', leaderId: 0, term: 6 as Term });
    await assert.rejects(watch.next(), hasCode('NOT_AVAILABLE'));
    await assert.rejects(fixture.watch(1).next(), hasCode('NOT_AVAILABLE'));
    await assert.rejects(fixture.watch(2).next(), hasCode('NOT_AVAILABLE'));
    // A watcher without metadata may know only this controller, so it gets a snapshot that lists the others.
    assert.equal(shape(await next(fixture.watch(0))), '1 snapshot 0');
  });

  test('heartbeats are sent while a leader is known, and a new leader is announced immediately', async () => {
    const fixture = new Fixture({ heartbeatMs: 5 });
    fixture.change(1);
    const watch = fixture.watch(1);
    await next(watch);
    assert.equal(shape(await next(watch)), '1 0');
    fixture.leadership.update({ role: 'StateFollower', leaderId: 0, term: 6 as Term });
    // Without a leader this node may be isolated, so it sends nothing and then ends the watch.
    await assert.rejects(watch.next(), hasCode('NOT_AVAILABLE'));
    // A reconnecting watcher is not told that it is up to date either. One without metadata gets what is available.
    await assert.rejects(fixture.watch(1).next(), hasCode('NOT_AVAILABLE'));
    assert.equal(shape(await next(fixture.watch(0))), '1 snapshot 0');
    const slow = new Fixture();
    slow.change(1);
    const quiet = slow.watch(1);
    await next(quiet);
    const told = next(quiet);
    slow.leadership.update({ role: 'StateFollower', leaderId: 3, term: 6 as Term });
    assert.equal((await told).leaderId, 3);
  });

  test('the number of watches is limited, and a watch ends when its signal aborts', async () => {
    const fixture = new Fixture();
    fixture.change(1);
    const watches = [1, 1, 1].map((version) => fixture.watch(version));
    for (const watch of watches) await next(watch);
    await assert.rejects(fixture.watch(1).next(), hasCode('LIMIT_EXCEEDED'));
    const waiting = watches[0]?.next();
    fixture.stopping.abort();
    assert.equal((await waiting)?.done, true);
  });
});

test('a watcher from another history gets no events', async () => {
  const fixture = new Fixture({ historyEventsMax: 2 });
  for (const version of [2, 4, 6]) fixture.change(version);
  const first = async (version: number, stamp: number) => {
    const watch = fixture.watch(version, stamp);
    const { value } = await watch.next();
    await watch.return(undefined);
    return [value.stamp, value.snapshot !== undefined];
  };
  for (const version of [2, 4, 6]) assert.deepEqual(await first(version, 1_000 + version), [1_000 + version, false]);
  for (const version of [2, 3, 4, 5, 6]) await assert.rejects(first(version, 7), { code: 'WRONG_CLUSTER' });
  assert.deepEqual(await first(1, 7), [1_006, true]);
  // An installed Raft snapshot leaves nothing to compare with.
  fixture.feed.reset();
  assert.deepEqual(await first(6, 7), [0, true]);
});
