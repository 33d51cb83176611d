/** The claims of client/consumer.proto, client/keys.proto, client/feeds.proto and client/calls.proto. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { zstdCompressSync } from 'node:zlib';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { definitions, recordsOf, recordsWith } from '../../testing/stubs.ts';
import {
  atGateway,
  bytes,
  claim,
  codeOf,
  duration,
  ending,
  first,
  gives,
  kib,
  limits,
  mib,
  msOf,
  patiently,
  text,
  times,
  unique,
  waits,
} from '../testing/rows.ts';

const partitionOf = (topic, partition = 0) => ({ topicPartition: { topic, partition } });
const quiet = [partitionOf('quiet')];
const log = [partitionOf('log')];
const large = [partitionOf('large')];
const zipped = [partitionOf('zipped')];
const partitionsOf = (count) => times(count, (index) => partitionOf('quiet', index));
const key = Buffer.from('k');
const selection = { keys: [key] };
/** A gateway gives the broker only 2 s more than this, which a busy machine could exceed. */
const maxWait = duration(30_000);
const largeBytes = 250 * kib;
/** Enough for a subscription's responses to grow to their limit, and past it. */
const largeCount = 40;

const hasRecords = ({ partitions }) => partitions.some(({ batches }) => batches.length > 0);
const firstOffset = ({ partitions }) => recordsOf(partitions[0])[0].offset;
const batchCount = ({ partitions }) => partitions[0].batches.length;
const join = (rpc, fields) => rpc.JoinGroup({ groupId: unique(), topics: ['log'], ...fields });
const subscribeKeys = (rpc, fields) => rpc.SubscribeKeys({ topic: 'quiet', selection, partitions: [{}], ...fields });
const findLast = (rpc, fields) => rpc.FindLast({ topic: 'log', partitions: [0], count: 1, ...fields });
const history = (rpc, fields) => rpc.History({ topic: 'log', selection, ...fields });
const historyOffsets = async (rpc, fields) =>
  (await history(rpc, fields)).partitions.flatMap(recordsOf).map(({ offset }) => offset);

async function memberOf(rpc, fields) {
  const groupId = unique();
  const { memberId, memberEpoch } = await join(rpc, { groupId, ...fields });
  return { groupId, memberId, memberEpoch };
}

/** A connection's first responses are smaller than its later ones. */
function assertGrowsTo(expected, read) {
  return waitFor(`no response has ${expected} batches`, async () => {
    const count = batchCount(await read());
    assert.ok(count <= expected, `a response has ${count} batches`);
    return count === expected || undefined;
  });
}

/** Subscribes to the large records, and returns the response that has the most. */
async function fullestResponse(rpc, maxBytes) {
  const responses = [];
  await first(rpc.Subscribe({ partitions: large, maxBytes }), (response) => {
    if (hasRecords(response)) responses.push(response);
    return response.partitions[0]?.nextOffset === largeCount;
  });
  return responses.sort((left, right) => batchCount(right) - batchCount(left))[0];
}

/** Checks how long a silent member stays in its group. `enter` adds it to the group with the given ID. */
function expiresAfter(expectedMs, enter) {
  return async (rpc, { fleet }) => {
    const groupId = unique();
    const startMs = fleet.clock.monotonicMs();
    await enter(rpc, groupId);
    let advancedMs = 0;
    for (; (await rpc.ListGroups({ prefix: groupId })).groups[0]?.memberCount > 0; advancedMs += 1_000)
      fleet.clock.advance(1_000);
    assert.ok(fleet.clock.monotonicMs() - startMs >= expectedMs, `it was removed before ${expectedMs} ms`);
    assert.ok(advancedMs <= expectedMs + 8_000, `it was removed after ${advancedMs} ms`);
  };
}

/** Checks the time from a stream's first response to its second. */
function heartbeats(pairs, open) {
  return async (rpc, { assertLasts }) => {
    for (const [requestedMs, expectedMs] of pairs) {
      const heartbeatInterval = requestedMs === undefined ? undefined : duration(requestedMs);
      let count = 0;
      const second = () => first(open(rpc, { heartbeatInterval }), () => ++count === 2);
      await assertLasts(expectedMs, second, () => count > 0);
    }
  };
}

/** Returns the member's rebalance timeout, which comes with its next assignment. */
async function rebalanceTimeoutOf(rpc, requestedMs) {
  const member = await memberOf(rpc, { rebalanceTimeout: requestedMs && duration(requestedMs) });
  return msOf((await rpc.GroupHeartbeat({ ...member, topics: ['log', 'quiet'] })).rebalanceTimeout);
}

/** Checks how long a member that commits nothing keeps a partition that is revoked from it. */
function keepsRevoked(cases) {
  return async (rpc, { fleet, roundTrips }) => {
    for (const [fields, expectedMs] of cases) {
      const member = await memberOf(rpc, { topics: ['pair'] });
      const stream = rpc.Subscribe({ ...member, ...fields }).on('error', () => undefined);
      const responses = [];
      stream.on('data', (response) => responses.push(response));
      await waitFor(
        'the member has no records',
        () => responses.flatMap(({ partitions }) => partitions).length >= 2 || undefined,
      );
      const { groupId } = member;
      const { memberId, memberEpoch } = await join(rpc, { groupId, topics: ['pair'] });
      const startMs = fleet.clock.monotonicMs();
      const advanceUntil = async (isDone) => {
        for (let advancedMs = 0; ; advancedMs += 250) {
          await roundTrips(2);
          if (await isDone()) return advancedMs;
          fleet.clock.advance(250);
        }
      };
      await advanceUntil(() => responses.some(({ assignment }) => assignment?.partitions.length === 1));
      const advancedMs = await advanceUntil(
        async () => (await rpc.GroupHeartbeat({ groupId, memberId, memberEpoch })).assignment?.partitions.length > 0,
      );
      stream.cancel();
      assert.ok(fleet.clock.monotonicMs() - startMs >= expectedMs, `it moved before ${expectedMs} ms`);
      assert.ok(advancedMs <= expectedMs + 2_000, `it moved after ${advancedMs} ms instead of ${expectedMs} ms`);
    }
  };
}

export const options = {
  topics: {
    log: { partitions: 1 },
    large: { partitions: 1 },
    zipped: { partitions: 1 },
    pair: { partitions: 2 },
    written: { partitions: 1 },
  },
};

export async function prepare(rpc) {
  const write = (target, fields) => rpc.Produce({ ...target, acks: 'ACK_ALL', ...fields });
  await write(log[0], { records: recordsWith(times(60, String), { key }) });
  await write(log[0], { records: recordsWith(['other'], { key: Buffer.from('other') }) });
  for (const partition of [0, 1]) await write(partitionOf('pair', partition), { records: recordsWith(['a']) });
  await Promise.all(times(largeCount, () => write(large[0], { records: [{ key, value: bytes(largeBytes) }] })));
  const compressedRecords = zstdCompressSync(Buffer.from('3a00', 'hex'));
  await write(zipped[0], { batch: { compressionType: 2, compressedRecords, recordCount: 1 } });
  await Promise.all(times(101, () => rpc.CommitOffsets({ groupId: unique(), offsets: log })));
}

const sizeCases = [
  [0, 4],
  [2 ** 32 - 1, 12],
];
const fetchWaits = [
  [undefined, 0],
  [120_000, 30_000],
];

export const rows = [
  claim(
    'FetchRequest.replica_id',
    'Must be 0, or -1 as 4294967295',
    gives(['OK', 'OK', 'PERMISSION_DENIED'], (rpc) =>
      Promise.all([0, 2 ** 32 - 1, 1].map((replicaId) => codeOf(rpc.Fetch({ partitions: quiet, replicaId })))),
    ),
  ),
  claim(
    'FetchRequest.max_wait',
    'Default: 0, which responds immediately. Values above 30 s are reduced to 30 s.',
    waits(fetchWaits, (rpc, maxWait) => rpc.Fetch({ partitions: quiet, maxWait }, patiently())),
  ),
  claim(
    'FetchBatchRequest.max_wait',
    'See FetchRequest.max_wait.',
    waits(fetchWaits, (rpc, maxWait) => rpc.FetchBatch({ topics: ['quiet'], maxWait }, patiently())),
  ),
  claim(
    'FetchRequest.min_bytes',
    'Default: 1.',
    waits([[30_000, 0]], (rpc, maxWait) => rpc.Fetch({ partitions: [partitionOf('pair')], maxWait })),
  ),
  claim(
    'FetchRequest.min_bytes',
    'More than max_bytes counts as max_bytes.',
    waits([[30_000, 0]], (rpc, maxWait) => rpc.Fetch({ partitions: log, maxWait, minBytes: mib, maxBytes: 100 })),
  ),
  ...Object.entries({
    FetchRequest: [
      'Default: 1 MiB. Values above 3 MiB are reduced to 3 MiB',
      (rpc, maxBytes) => rpc.Fetch({ partitions: large, maxBytes, maxWait }),
    ],
    FetchBatchRequest: [
      'See FetchRequest.max_bytes.',
      (rpc, maxBytes) => rpc.FetchBatch({ topics: ['large'], maxBytes, maxWait }),
    ],
  }).map(([name, [quote, read]]) =>
    claim(`${name}.max_bytes`, quote, async (rpc) => {
      for (const [maxBytes, count] of sizeCases) await assertGrowsTo(count, () => read(rpc, maxBytes));
    }),
  ),
  claim('SubscribeRequest.max_bytes', 'the same default and maximum as FetchRequest.max_bytes', async (rpc) => {
    for (const [maxBytes, count] of sizeCases) await assertGrowsTo(count, () => fullestResponse(rpc, maxBytes));
  }),
  claim('FetchPartition.partition_max_bytes', 'Default and maximum: max_bytes.', async (rpc) => {
    for (const [partitionMaxBytes, count] of [
      [0, 8],
      [3 * mib, 8],
      [mib, 4],
    ])
      await assertGrowsTo(count, () =>
        rpc.Fetch({ partitions: [{ ...large[0], partitionMaxBytes }], maxBytes: 2 * mib, maxWait }),
      );
  }),
  ...Object.entries({
    FetchRequest: ['Default: none.', (rpc, fields) => rpc.Fetch({ partitions: zipped, maxWait, ...fields })],
    FetchBatchRequest: [
      'See FetchRequest.accepted_codecs.',
      (rpc, fields) => rpc.FetchBatch({ topics: ['zipped'], maxWait, ...fields }),
    ],
    SubscribeRequest: [
      'See FetchRequest.accepted_codecs.',
      (rpc, fields) => first(rpc.Subscribe({ partitions: zipped, ...fields }), hasRecords),
    ],
  }).map(([name, [quote, read]]) =>
    claim(`${name}.accepted_codecs`, quote, async (rpc) => {
      const codecOf = async (acceptedCodecs) =>
        (await read(rpc, { acceptedCodecs })).partitions[0].batches[0].compressionType;
      assert.equal(await codecOf([]), 0);
      assert.equal(await codecOf(['COMPRESSION_ZSTD']), 2);
    }),
  ),
  claim('FetchBatchRequest.min_bytes', 'See FetchRequest.min_bytes.', async (rpc, { assertLasts }) => {
    const read = (fields) => () => rpc.FetchBatch({ topics: ['log'], maxWait, ...fields }, patiently());
    await assertLasts(0, read({}));
    await assertLasts(0, read({ minBytes: mib, maxBytes: 100 }));
    await assertLasts(30_000, read({ minBytes: mib }));
  }),
  claim(
    'FetchRequest.partitions',
    '1 to 1,000 partitions.',
    limits({ min: 1, max: 1_000 }, (rpc, n) => rpc.Fetch({ partitions: partitionsOf(n) })),
  ),
  claim(
    'SubscribeRequest.partitions',
    '1 to 1,000 partitions.',
    limits({ min: 1, max: 1_000 }, (rpc, n) => first(rpc.Subscribe({ partitions: partitionsOf(n) }))),
  ),
  claim(
    'ListOffsetsRequest.partitions',
    '1 to 1,000 entries.',
    limits({ min: 1, max: 1_000 }, (rpc, n) => rpc.ListOffsets({ partitions: partitionsOf(n) })),
  ),
  claim(
    'DeleteRecordsRequest.partitions',
    '1 to 1,000 entries.',
    limits({ min: 1, max: 1_000 }, (rpc, n) => rpc.DeleteRecords({ partitions: partitionsOf(n) })),
  ),
  claim(
    'FetchBatchRequest.topics',
    '1 to 100 topic names',
    limits({ min: 1, max: 100 }, (rpc, n) => rpc.FetchBatch({ topics: times(n, unique) })),
  ),
  claim(
    'FetchBatchRequest.start',
    'Default: earliest.',
    gives(0, async (rpc) => firstOffset(await rpc.FetchBatch({ maxWait, topics: ['log'] }))),
  ),
  claim(
    'FetchBatchRequest.start',
    'An offset outside the log is clamped to it.',
    gives('OK', (rpc) => codeOf(rpc.FetchBatch({ topics: ['log'], start: { offset: 1e9 } }))),
  ),
  claim(
    'StartPosition.boundary',
    'An unknown value means the start.',
    gives(0, async (rpc) => firstOffset(await rpc.FetchBatch({ maxWait, topics: ['log'], start: { boundary: 99 } }))),
  ),
  claim(
    'SubscribePartition.start',
    'Default: earliest.',
    gives(0, async (rpc) => firstOffset(await first(rpc.Subscribe({ partitions: log }), hasRecords))),
  ),
  claim(
    'SubscribeRequest.heartbeat_interval',
    'Default: 5 s. It is adjusted to between 100 ms and 30 s.',
    heartbeats(
      [
        [undefined, 5_000],
        [1, 100],
        [120_000, 30_000],
      ],
      (rpc, fields) => rpc.Subscribe({ partitions: quiet, ...fields }),
    ),
  ),
  claim(
    'SubscribeRequest.max_age',
    'Default and maximum: 30 min',
    waits(
      [
        [undefined, 1_800_000],
        [0, 1_800_000],
        [7_200_000, 1_800_000],
      ],
      (rpc, maxAge) => ending(rpc.Subscribe({ partitions: quiet, maxAge })),
    ),
  ),
  atGateway(
    'SubscribeRequest.start',
    'Default: earliest.',
    gives(0, async (rpc) => firstOffset(await first(rpc.Subscribe(await memberOf(rpc)), hasRecords))),
  ),
  atGateway(
    'SubscribeRequest.commit_start',
    "Default: the gateway's subscribe.commit-start, which defaults to true.",
    async (rpc) => {
      for (const [commitStart, count] of [
        [undefined, 1],
        [false, 0],
      ]) {
        const member = await memberOf(rpc);
        await first(rpc.Subscribe({ ...member, commitStart }), hasRecords);
        assert.equal((await rpc.FetchOffsets(member)).offsets.length, count);
      }
    },
  ),
  atGateway('SubscribeRequest.stay_member', 'By default it leaves the group.', async (rpc) => {
    const member = await memberOf(rpc, { sessionTimeout: duration(3_600_000) });
    await first(rpc.Subscribe(member));
    await waitFor(
      'the member has not left',
      async () => (await codeOf(rpc.GroupHeartbeat(member))) === 'FAILED_PRECONDITION' || undefined,
    );
  }),
  atGateway(
    'SubscribeRequest.release_delay',
    'Values above 30 s are reduced to 30 s.',
    keepsRevoked([[{ releaseDelay: duration(120_000) }, 30_000]]),
  ),
  atGateway(
    'SubscribeRequest.release_delay',
    'Default: 1 s, and then until the member has committed what it was sent, within its rebalance_timeout. A member that has not committed on this stream gets 10 s for that, or 1 s without commit_start.',
    keepsRevoked([
      [{}, 10_000],
      [{ commitStart: false }, 1_000],
    ]),
  ),
  claim(
    'JoinGroupRequest.group_id',
    '1 to 1,024 bytes',
    limits({ min: 1, max: 1_024 }, (rpc, n) => join(rpc, { groupId: text(n) })),
  ),
  claim(
    'JoinGroupRequest.topic_pattern',
    'at most 249 characters, which must compile to at most 250 instructions',
    async (rpc) => {
      await limits({ max: 249 }, (_, n) => join(rpc, { topicPattern: `[${text(n - 2)}]` }))();
      await limits({ max: 248 }, (_, n) => join(rpc, { topicPattern: text(n) }))();
    },
  ),
  claim(
    'JoinGroupRequest.session_timeout',
    "Default: the brokers' groups.session-timeout-ms.",
    expiresAfter(45_000, (rpc, groupId) => join(rpc, { groupId })),
  ),
  atGateway(
    'v1.PullRequest.processing_timeout',
    'Default: 30 s.',
    expiresAfter(30_000, (rpc, group) => rpc.Pull({ topic: 'log', group })),
  ),
  claim(
    'JoinGroupRequest.assignor',
    '"uniform" (the default), "range" or "sticky"',
    gives(['OK', 'OK', 'OK', 'OK', 'INVALID_REQUEST'], (rpc) =>
      Promise.all(['', 'uniform', 'range', 'sticky', 'other'].map((assignor) => codeOf(join(rpc, { assignor })))),
    ),
  ),
  claim(
    'JoinGroupRequest.rebalance_timeout',
    'Default: 60 s. It is adjusted to between 1 s and 10 min.',
    gives([60_000, 1_000, 600_000], (rpc) =>
      Promise.all([undefined, 1, 3_600_000].map((ms) => rebalanceTimeoutOf(rpc, ms))),
    ),
  ),
  claim(
    'JoinGroupRequest.session_timeout',
    'from 1 s to 2 hours',
    limits({ min: 1_000, max: 7_200_000 }, (rpc, ms) => join(rpc, { sessionTimeout: duration(ms) })),
  ),
  claim(
    'OffsetCommit.metadata',
    'at most 4,096 characters',
    limits({ max: 4_096 }, (rpc, n) =>
      rpc.CommitOffsets({ groupId: unique(), offsets: [{ ...log[0], metadata: 'é'.repeat(n) }] }),
    ),
  ),
  claim(
    'CommitOffsetsRequest.offsets',
    'At most 10,000 offsets',
    limits({ max: 10_000 }, (rpc, n) => rpc.CommitOffsets({ groupId: unique(), offsets: partitionsOf(n) })),
  ),
  claim(
    'ListGroupsRequest.page_size',
    'Default: 100.',
    gives(100, async (rpc) => (await rpc.ListGroups({})).groups.length),
  ),

  atGateway(
    'KeySelection.prefixes',
    'At most 32.',
    limits({ max: 32 }, (rpc, n) => history(rpc, { selection: { prefixes: times(n, () => Buffer.from(unique())) } })),
  ),
  atGateway(
    'SubscribeKeysRequest.partitions',
    '1 to 1,000 partitions.',
    limits({ min: 1, max: 1_000 }, (rpc, n) =>
      first(subscribeKeys(rpc, { partitions: times(n, (partition) => ({ partition })) })),
    ),
  ),
  atGateway(
    'SubscribeKeysRequest.heartbeat_interval',
    'Default and maximum: 30 s. Minimum: 100 ms.',
    heartbeats(
      [
        [undefined, 30_000],
        [120_000, 30_000],
        [1, 100],
      ],
      subscribeKeys,
    ),
  ),
  atGateway(
    'SubscribeKeysRequest.max_age',
    'Default and maximum: 30 min.',
    waits(
      [
        [undefined, 1_800_000],
        [7_200_000, 1_800_000],
      ],
      (rpc, maxAge) => ending(subscribeKeys(rpc, { maxAge })),
    ),
  ),
  atGateway('KeyPartition.awaited_offset', 'Default: none.', async (rpc, { assertLasts }) => {
    for (const [isAwaited, expectedMs] of [
      [true, 0],
      [false, 30_000],
    ]) {
      const write = { ...partitionOf('written'), records: recordsWith(['a']), acks: 'ACK_ALL' };
      const offset = (await rpc.Produce(write)).offset + 1;
      const stream = subscribeKeys(rpc, {
        topic: 'written',
        partitions: [{ offset, awaitedOffset: isAwaited ? offset + 1 : 0 }],
      });
      await once(stream, 'readable');
      await assertLasts(expectedMs, async () => {
        await rpc.Produce(write);
        await first(stream, ({ partitions }) => partitions[0]?.nextOffset > offset);
      });
    }
  }),
  atGateway(
    'FindLastRequest.selection',
    'Default: every record.',
    gives([[60], [59]], (rpc) =>
      Promise.all([{}, { selection }].map(async (fields) => (await findLast(rpc, fields)).offsets)),
    ),
  ),
  atGateway(
    'FindLastRequest.partitions',
    '1 to 1,000 partition numbers.',
    limits({ min: 1, max: 1_000 }, (rpc, n) => findLast(rpc, { partitions: times(n, (index) => index) })),
  ),
  atGateway(
    'FindLastRequest.count',
    'from 1 to 10,000',
    limits({ min: 1, max: 10_000 }, (rpc, count) => findLast(rpc, { count })),
  ),
  atGateway(
    'FindLastRequest.end_offsets',
    'Default: their ends.',
    gives([[59], [9], [59]], (rpc) =>
      Promise.all(
        [[], [10], ['18446744073709551615']].map(
          async (endOffsets) => (await findLast(rpc, { selection, endOffsets })).offsets,
        ),
      ),
    ),
  ),
  atGateway(
    'HistoryRequest.topic_id',
    'Default: any topic of that name.',
    gives(['OK', 'NOT_FOUND'], (rpc) =>
      Promise.all(['', 'f'.repeat(32)].map((topicId) => codeOf(history(rpc, { topicId })))),
    ),
  ),
  atGateway(
    'HistoryRequest.limit',
    'up to 10,000',
    limits({ max: 10_000 }, (rpc, limit) => history(rpc, { limit })),
  ),
  atGateway(
    'HistoryRequest.limit',
    'Default: 50.',
    gives(50, async (rpc) => (await historyOffsets(rpc)).length),
  ),
  atGateway(
    'HistoryRequest.limit',
    'A response has fewer if they would exceed 1 MiB.',
    gives(4, async (rpc) => (await historyOffsets(rpc, { topic: 'large' })).length),
  ),
  atGateway(
    'HistoryRequest.end_offsets',
    'Default: the ends of all partitions.',
    gives([[59], [9]], (rpc) =>
      Promise.all([[], [10]].map((endOffsets) => historyOffsets(rpc, { limit: 1, endOffsets }))),
    ),
  ),

  atGateway(
    'OpenFeedsRequest.calls',
    'At most 1,000 calls.',
    limits({ max: 1_000 }, async (rpc, n) => void (await first(rpc.OpenFeeds({ calls: times(n, () => ({})) })))),
  ),
  atGateway(
    'OpenFeedsRequest.max_wait_ms',
    'Values above 30 s are reduced to 30 s. Default: no long poll.',
    async (rpc, { assertLasts }) => {
      await assertLasts(30_000, () => ending(rpc.OpenFeeds({ maxWaitMs: 120_000 })));
      const subscribe = definitions.Subscribe.requestSerialize({ partitions: log, maxAge: duration(60_000) });
      await assertLasts(60_000, () => ending(rpc.OpenFeeds({ calls: [{ subscribe }] })));
    },
  ),
  claim(
    'StreamCallsRequest.message',
    'at most 64 KiB',
    limits({ max: 64 * kib - 200, step: 200, refusal: 'RESOURCE_EXHAUSTED' }, (rpc, n) => {
      const stream = rpc.StreamCalls();
      const { path, requestSerialize } = definitions.Append;
      stream.write({
        id: 1,
        method: path,
        message: requestSerialize({ ...partitionOf('written'), anyOffset: true, records: [{ value: bytes(n) }] }),
      });
      return first(stream, ({ id }) => id === 1);
    }),
  ),
];
