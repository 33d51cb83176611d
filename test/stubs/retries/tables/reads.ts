/** The unary calls that change nothing, by service. They share one row, with the requests of test/lifecycle. */
const names = {
  AdminService: [
    'CheckSchema',
    'DescribeCluster',
    'DescribeClusterConfig',
    'DescribeTopic',
    'EvaluateAcl',
    'ListAcls',
    'ListControllers',
    'ListFeatures',
    'ListQuotas',
    'ListReassignments',
    'ListScramUsers',
    'ListServers',
  ],
  AuthService: ['ListLoginMethods', 'WhoAmI'],
  BackupService: ['GetBackupStatus', 'GetErasureStatus', 'GetRestore', 'ListBackups'],
  ConditionService: ['ListConditions'],
  ConsumerService: ['DescribeGroup', 'Fetch', 'FetchBatch', 'FetchOffsets', 'ListGroups', 'ListOffsets'],
  ImportService: ['ListImports'],
  KeyService: ['FindLast', 'History'],
  MessageService: ['GetJob', 'History'],
  MetadataService: [
    'GetBrokerList',
    'GetClusterMetadata',
    'GetPartitionLeader',
    'GetSchema',
    'GetTopicMetadata',
    'ListTopics',
  ],
  MonitoringService: ['GetThroughput', 'ListTopicUsage'],
  ProducerService: ['DescribeTransaction', 'ListTransactions'],
  QueueService: ['AwaitJobs', 'DescribeQueue', 'GetJob', 'ListJobs', 'ListQueues', 'ListSchedules'],
};

export const reads: readonly string[] = Object.entries(names).flatMap(([service, methods]) =>
  methods.map((method) => `${service}.${method}`),
);
