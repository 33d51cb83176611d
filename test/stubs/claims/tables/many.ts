/** The claims that need thousands of topics, partitions, groups or conditions. */
import assert from 'node:assert/strict';
import { createClient } from '@connectrpc/connect';
import { createGrpcTransport, Http2SessionManager } from '@connectrpc/connect-node';
import { NodeConditionService } from '@fleetmq/gen/controller/node_conditions';
import { chunksOf } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { atGateway, claim, codeOf, first, gives, limits, patiently, times } from '../testing/rows.ts';

/** With "wide" and "quiet", these are one more than a response can list. */
const names = times(9_999, (index) => `t${index}`);
const excludedNames = names.slice(0, 1_001);

/** Returns topics that have 1,000 or 1,001 partitions in total. */
const topicsWith = (partitionCount) => (partitionCount === 1_000 ? ['wide'] : ['wide', 'quiet']);

/** Checks the length of the first page for each pair of a requested and an expected size. */
function pages(pairs, list, field) {
  return async (rpc) => {
    for (const [pageSize, expected] of pairs) {
      const response = await rpc[list]({ pageSize });
      assert.equal(response[field].length, expected);
      assert.notEqual(response.nextPageToken, '');
    }
  };
}

/** Reports conditions to the controller as gateways do, which send at most 100 each. */
async function reportConditions(fleet, code, count) {
  const baseUrl = `http://${fleet.controller(1).address}`;
  const sessionManager = new Http2SessionManager(baseUrl);
  const controller = createClient(NodeConditionService, createGrpcTransport({ baseUrl, sessionManager }));
  const all = times(count, (index) => ({ code, subject: `topic ${names[index]}` }));
  try {
    for (const [index, conditions] of chunksOf(all, 100).entries()) {
      const incarnationId = `${code}-${index}`;
      const report = { incarnationId, sequence: 1n, subject: `gateway ${incarnationId}`, conditions };
      await controller.reportConditions({ report });
    }
  } finally {
    sessionManager.abort();
  }
}

/** Maintenance of so many partitions would take most of the CPU time. */
export const options = {
  hasBackup: true,
  settings: {
    broker: {
      'limits.partitions': 20_000,
      'broker.retention-check-ms': '1h',
      'broker.compaction-check-ms': '1h',
      'backup.interval-ms': '1h',
    },
  },
};

export async function prepare(rpc) {
  await Promise.all(
    times(1_001, (index) =>
      rpc.CommitOffsets({ groupId: `g${index}`, offsets: [{ topicPartition: { topic: 'quiet' } }] }, patiently()),
    ),
  );
  await rpc.CreateTopic({ name: 'wide', partitionCount: 1_000 }, patiently());
  const excluded = new Set(excludedNames);
  const create = (name) =>
    rpc.CreateTopic({ name, config: { 'backup.enable': String(!excluded.has(name)) } }, patiently());
  for (const chunk of chunksOf(names, 200)) await Promise.all(chunk.map(create));
  await waitFor(
    'the broker to lead the last topic',
    async () => (await rpc.ListTopicUsage({ prefix: names.at(-1) })).topics.length === 1,
  );
}

const topicPages = [
  [0, 1_000],
  [10_000, 10_000],
  [10_001, 10_000],
];

export const rows = [
  claim(
    'FetchBatchRequest.topics',
    'at most 1,000 partitions in total',
    limits({ max: 1_000 }, (rpc, n) => rpc.FetchBatch({ topics: topicsWith(n) })),
  ),
  atGateway('QuerySpec.topics', 'at most 1,000 selected partitions in total', async (rpc) => {
    const query = (fields) => rpc.OpenQuery({ query: fields }).toArray();
    await limits({ max: 1_000 }, (_, n) => query({ topics: topicsWith(n) }))();
    assert.equal(await codeOf(query({ topics: topicsWith(1_001), partitions: [0] })), 'OK');
  }),
  atGateway(
    'SubscriptionRequest.topics',
    'at most 1,000 partitions in total',
    limits({ max: 1_000 }, (rpc, n) => first(rpc['StreamingService.Subscribe']({ topics: topicsWith(n) }))),
  ),
  claim('GetTopicMetadataRequest.topics', 'all non-internal topics, up to 10,000', async (rpc) => {
    const { topics } = await rpc.GetTopicMetadata({});
    assert.equal(topics.length, 10_000);
    assert.ok(!topics.some(({ name }) => name === '__groups'));
  }),
  claim(
    'ListTopicsRequest.page_size',
    'Default: 1,000. Values above 10,000 are reduced to 10,000.',
    pages(topicPages, 'ListTopics', 'topics'),
  ),
  atGateway(
    'ListTopicUsageRequest.page_size',
    'Default: 1,000. Values above 10,000 are reduced to 10,000.',
    pages(topicPages, 'ListTopicUsage', 'topics'),
  ),
  claim(
    'ListGroupsRequest.page_size',
    'Values above 1,000 are reduced to 1,000.',
    pages(
      [
        [1_000, 1_000],
        [1_001, 1_000],
      ],
      'ListGroups',
      'groups',
    ),
  ),
  atGateway(
    'GetBackupStatusResponse.excluded_topics',
    'Up to 1,000',
    gives(excludedNames.toSorted().slice(0, 1_000), async (rpc) => (await rpc.GetBackupStatus({})).excludedTopics),
  ),
  atGateway(
    'ListConditionsResponse.conditions',
    'at most 100 of each code, and 1,000 in all',
    async (rpc, { fleet }) => {
      const listed = async () => (await rpc.ListConditions({})).conditions;
      await reportConditions(fleet, 'FIRST', 101);
      assert.equal((await listed()).filter(({ code }) => code === 'FIRST').length, 100);
      for (let index = 0; index < 9; index++) await reportConditions(fleet, `CODE_${index}`, 100);
      await reportConditions(fleet, 'LAST', 1);
      assert.equal((await listed()).length, 1_000);
    },
  ),
];
