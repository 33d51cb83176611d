/**
 * The defaults and limits that would cost too much to check in a table, because they need a fault, or a thousand
 * topics, partitions or groups. An entry with `file` and `title` names the test that checks it. No test checks the others.
 */
export const withoutRows = [
  // That test sets smaller limits.
  {
    field: 'WaitCall.waits',
    quote: 'above 10,000 in a session, or 50,000 on a broker',
    file: 'services/broker/src/shell/queues/shared-waits.test.ts',
    title: 'a wait above the limit',
  },
  {
    field: 'v1.JobFeed.chunks',
    quote: 'at most 20 times a second',
    file: 'test/messages/watch.test.ts',
    title: 'at most 20 times a second',
  },
  {
    field: 'v1.JobFeed.compact',
    quote: 'omits the fields that have their default',
    file: 'test/end-users/page-client.test.ts',
    title: 'a replay costs under 10 bytes',
  },
  { field: 'ListGroupsRequest.allow_missing', quote: 'By default, such a partition fails the call.' },
  { field: 'DeleteRecordsRequest.timeout', quote: 'Default and maximum: 29 s.' },
  { field: 'FetchBatchRequest.topics', quote: 'at most 1,000 partitions in total' },
  { field: 'QuerySpec.topics', quote: 'at most 1,000 selected partitions in total' },
  { field: 'SubscriptionRequest.topics', quote: 'at most 1,000 partitions in total' },
  { field: 'GetTopicMetadataRequest.topics', quote: 'all non-internal topics, up to 10,000' },
  { field: 'ListTopicsRequest.page_size', quote: 'Default: 1,000. Values above 10,000 are reduced to 10,000.' },
  { field: 'ListTopicUsageRequest.page_size', quote: 'Default: 1,000. Values above 10,000 are reduced to 10,000.' },
  { field: 'ListGroupsRequest.page_size', quote: 'Values above 1,000 are reduced to 1,000.' },
  { field: 'ListGroupsRequest.include_lag', quote: 'waits up to 2 s' },
  { field: 'GetClusterMetadataRequest.check_reachability', quote: 'takes up to 2 s' },
  { field: 'QuerySpec.time_max', quote: 'Default and' },
  { field: 'TopicUsage.rates', quote: 'the last 10 to 15 s' },
  { field: 'Wait.poll_jobs', quote: 'It waits for up to an hour.' },
  { field: 'ShareWaitsResponse.ended', quote: 'Up to 100 waits' },
  { field: 'ListConditionsResponse.conditions', quote: 'at most 100 of each code, and 1,000 in all' },
  { field: 'DescribeClusterResponse.failed_replicas', quote: 'At most 10,000.' },
  { field: 'GetBackupStatusResponse.lagging_partitions', quote: 'Up to 20' },
  { field: 'GetBackupStatusResponse.excluded_topics', quote: 'Up to 1,000' },
  { field: 'RestoreSummary.problems', quote: 'up to 1,000 entries' },
  { field: 'GetRestoreResponse.problems', quote: 'At most 1,000 entries.' },
  { field: 'ImportBatch.end_offset', quote: 'At most 2^31 - 1 above base_offset.' },
  // No RPC uses this message.
  { field: 'TransactionMetadata.transaction_id', quote: '1 to 249 characters' },
];
