/** The defaults and limits that a test outside the tables checks. Each entry names that test's `file` and `title`. */
export const withoutRows = [
  ...Object.entries({
    FetchRequest: 'Default: READ_COMMITTED.',
    FetchBatchRequest: 'See FetchRequest.isolation_level.',
    SubscribeRequest: 'See FetchRequest.isolation_level.',
    ListOffsetsRequest: 'Default: READ_COMMITTED.',
  }).map(([message, quote]) => ({
    field: `${message}.isolation_level`,
    quote,
    file: 'test/stubs/defaults.test.ts',
    title: 'has only committed ones unless it asks for all',
  })),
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
  {
    field: 'ListGroupsRequest.allow_missing',
    quote: 'By default, such a partition fails the call.',
    file: 'test/storage/corrupt-batch.test.ts',
    title: 'groups are listed meanwhile only with allow_missing',
  },
  {
    field: 'DescribeClusterResponse.failed_replicas',
    quote: 'At most 10,000.',
    file: 'services/controller/src/moves.test.ts',
    title: 'are listed up to 10,000',
  },
  {
    field: 'DescribeTopicResponse.failed_replicas',
    quote: 'See DescribeClusterResponse.failed_replicas.',
    file: 'services/controller/src/moves.test.ts',
    title: 'are listed up to 10,000',
  },
];
