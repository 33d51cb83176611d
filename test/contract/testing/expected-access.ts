/**
 * Who may make each call, in the terms of docs/reference/rpcs.md. The reference and the tests of a secured cluster follow the
 * rule table, so only this list notices a rule that was weakened by mistake. It must never be derived from that table.
 */

interface Access {
  readonly calls: readonly string[];
  /** What a client needs. Absent: no client may call. */
  readonly clients?: string;
  /** The roles that may call on their own behalf. Absent: none. */
  readonly nodes?: string;
}

export const expectedAccess: Readonly<Record<string, readonly Access[]>> = {
  'fleetmq.v1.MessageService': [
    { calls: ['Publish', 'SetPresence'], clients: 'credentials; per entry: WRITE topic' },
    { calls: ['Pull'], clients: 'READ topic, READ group (if named)' },
    { calls: ['Work'], clients: 'READ topic' },
    { calls: ['CreateToken', 'RevokeTokens'], clients: 'CREATE token' },
    { calls: ['Watch'], clients: 'credentials; per entry: READ topic, WRITE topic' },
    { calls: ['UpdateWatch'], clients: 'credentials' },
    { calls: ['History', 'GetJob'], clients: 'credentials; per entry: READ topic' },
    { calls: ['CancelJob'], clients: 'credentials; per entry: READ topic, DELETE topic' },
  ],
  'rustmq.client.KeyService': [
    { calls: ['SubscribeKeys', 'FindLast', 'History'], clients: 'credentials; per entry: READ topic' },
  ],
  'rustmq.client.FeedService': [{ calls: ['OpenFeeds'], clients: 'credentials' }],
  'rustmq.client.ProducerService': [
    { calls: ['Produce', 'ProduceStream'], clients: 'credentials; per entry: WRITE topic, WRITE transactional_id' },
    {
      calls: ['ProduceBatch'],
      clients: 'credentials; per entry: WRITE topic, WRITE transactional_id',
      nodes: 'gateway',
    },
    { calls: ['Append'], clients: 'credentials; per entry: WRITE topic' },
    { calls: ['InitTransaction'], clients: 'WRITE transactional_id (if named)' },
    { calls: ['CommitTransaction', 'AbortTransaction', 'ForceAbortTransaction'], clients: 'WRITE transactional_id' },
    { calls: ['ListTransactions'], clients: 'credentials; filtered by: DESCRIBE transactional_id' },
    {
      calls: ['DescribeTransaction'],
      clients: 'DESCRIBE transactional_id; filtered by: DESCRIBE topic, DESCRIBE group',
    },
  ],
  'rustmq.client.ConsumerService': [
    { calls: ['Fetch', 'FetchBatch'], clients: 'credentials; per entry: READ topic', nodes: 'gateway' },
    { calls: ['Subscribe'], clients: 'READ group (if named); per entry: READ topic', nodes: 'gateway' },
    { calls: ['JoinGroup'], clients: 'READ group, READ topic (if named); filtered by: READ topic', nodes: 'gateway' },
    { calls: ['GroupHeartbeat'], clients: 'READ group, READ topic (if named)' },
    { calls: ['LeaveGroup'], clients: 'READ group' },
    {
      calls: ['CommitOffsets'],
      clients: 'READ group, WRITE transactional_id (if named); per entry: READ topic',
      nodes: 'gateway',
    },
    {
      calls: ['FetchOffsets'],
      clients: 'DESCRIBE group; per entry: DESCRIBE topic; filtered by: DESCRIBE topic',
      nodes: 'gateway',
    },
    { calls: ['ResetOffsets'], clients: 'READ group; per entry: READ topic; filtered by: DESCRIBE topic' },
    { calls: ['DeleteGroup', 'RemoveMember'], clients: 'DELETE group' },
    { calls: ['DeleteOffsets'], clients: 'DELETE group, READ topic' },
    { calls: ['ListGroups'], clients: 'credentials; filtered by: DESCRIBE group, DESCRIBE topic', nodes: 'broker' },
    { calls: ['DescribeGroup'], clients: 'DESCRIBE group; filtered by: DESCRIBE topic' },
    { calls: ['ListOffsets'], clients: 'credentials; per entry: DESCRIBE topic', nodes: 'broker, gateway' },
    { calls: ['DeleteRecords'], clients: 'credentials; per entry: DELETE topic' },
    { calls: ['EraseRecords'], clients: 'DELETE topic' },
    { calls: ['RepairPartition'], clients: 'ALTER cluster' },
  ],
  'rustmq.client.MetadataService': [
    {
      calls: ['ListTopics'],
      clients: 'credentials; filtered by: DESCRIBE topic',
      nodes: 'controller, broker, gateway',
    },
    {
      calls: ['GetTopicMetadata'],
      clients: 'credentials; per entry: DESCRIBE topic; filtered by: DESCRIBE topic',
      nodes: 'controller, broker, gateway',
    },
    {
      calls: ['GetPartitionLeader'],
      clients: 'credentials; per entry: DESCRIBE topic',
      nodes: 'controller, broker, gateway',
    },
    { calls: ['GetSchema'], clients: 'DESCRIBE topic' },
    { calls: ['GetBrokerList', 'GetClusterMetadata'], clients: 'credentials', nodes: 'controller, broker, gateway' },
  ],
  'rustmq.client.ConditionService': [
    {
      calls: ['ListConditions'],
      clients: 'credentials; filtered by: DESCRIBE cluster, DESCRIBE topic, DESCRIBE group, DESCRIBE transactional_id',
    },
  ],
  'rustmq.client.MonitoringService': [
    { calls: ['GetThroughput'], clients: 'DESCRIBE cluster' },
    { calls: ['ListTopicUsage'], clients: 'credentials; filtered by: DESCRIBE topic' },
  ],
  'rustmq.client.QueueService': [
    { calls: ['PollJobs', 'ListJobs', 'GetJob', 'ListSchedules'], clients: 'READ topic' },
    { calls: ['PollQueues', 'ShareWaits'], clients: 'credentials; per entry: READ topic' },
    { calls: ['ListQueues'], clients: 'credentials; filtered by: DESCRIBE topic' },
    { calls: ['DescribeQueue'], clients: 'DESCRIBE topic' },
    { calls: ['RetryJobs', 'SetSchedule', 'DeleteSchedule'], clients: 'WRITE topic' },
    { calls: ['DiscardJobs', 'DrainQueue', 'ForgetJobIds', 'EraseJobs'], clients: 'DELETE topic' },
    { calls: ['AwaitJobs'], clients: 'READ topic', nodes: 'gateway' },
  ],
  'rustmq.client.BackupService': [
    { calls: ['GetBackupStatus'], clients: 'DESCRIBE cluster' },
    {
      calls: ['SyncBackup', 'ResumeBackup', 'ListBackups', 'VerifyBackup', 'PlanRestore', 'StartRestore', 'GetRestore'],
      clients: 'ALTER cluster',
    },
    { calls: ['GetErasureStatus'], clients: 'DELETE topic' },
  ],
  'rustmq.client.ErasureService': [{ calls: ['EraseSelected'], clients: 'DELETE topic' }],
  'rustmq.client.ImportService': [
    {
      calls: ['ListImports', 'CreateImportTopic', 'FinishImport', 'SyncImport', 'AppendImport', 'ImportOffsets'],
      clients: 'ALTER cluster',
    },
  ],
  'rustmq.client.AuthService': [
    { calls: ['Authenticate', 'ListLoginMethods'], clients: 'nothing' },
    { calls: ['Logout', 'WhoAmI'], clients: 'credentials' },
    { calls: ['CreateToken', 'RevokeTokens'], clients: 'CREATE token' },
  ],
  'rustmq.client.CallService': [{ calls: ['StreamCalls'], clients: 'nothing' }],
  'rustmq.streaming.StreamingService': [
    { calls: ['OpenQuery', 'InteractiveQuery'], clients: 'READ topic (if named)' },
    { calls: ['UpdateQuery', 'CloseQuery'], clients: 'credentials' },
    {
      calls: ['Subscribe'],
      clients: 'READ topic (if named), DESCRIBE cluster (if named); filtered by: DESCRIBE topic, DESCRIBE group',
    },
    { calls: ['BulkLoad'], clients: 'WRITE topic (if named)' },
    { calls: ['LoadChunk'], clients: 'WRITE topic' },
  ],
  'rustmq.controller.AdminService': [
    { calls: ['CreateTopic'], clients: 'CREATE topic', nodes: 'controller, broker' },
    { calls: ['DescribeTopic', 'CheckSchema'], clients: 'DESCRIBE topic', nodes: 'controller' },
    { calls: ['AlterTopicConfig'], clients: 'ALTER_CONFIGS topic', nodes: 'controller' },
    { calls: ['AddPartitions', 'SetSchema', 'DeleteSchema'], clients: 'ALTER topic', nodes: 'controller' },
    { calls: ['DeleteTopic'], clients: 'DELETE topic', nodes: 'controller' },
    {
      calls: [
        'DescribeCluster',
        'ListReassignments',
        'ListControllers',
        'ListFeatures',
        'ListServers',
        'ListScramUsers',
        'ListAcls',
        'EvaluateAcl',
        'ListQuotas',
      ],
      clients: 'DESCRIBE cluster',
      nodes: 'controller',
    },
    { calls: ['DescribeClusterConfig'], clients: 'DESCRIBE_CONFIGS cluster', nodes: 'controller' },
    { calls: ['AlterClusterConfig'], clients: 'ALTER_CONFIGS cluster', nodes: 'controller' },
    {
      calls: [
        'DrainBroker',
        'UnregisterBroker',
        'CancelReassignment',
        'ElectLeaders',
        'AddController',
        'ReplaceController',
        'RemoveController',
        'TransferController',
        'InviteServer',
        'RevokeInvitation',
        'RemoveServer',
        'UpdateFeatures',
        'CreateAcls',
        'DeleteAcls',
        'SetQuotas',
      ],
      clients: 'ALTER cluster',
      nodes: 'controller',
    },
    { calls: ['StartReassignment'], clients: 'ALTER cluster', nodes: 'controller, broker' },
    {
      calls: ['UpsertScramUser', 'RotatePassword', 'RevokePreviousPassword'],
      clients: 'ALTER user',
      nodes: 'controller',
    },
    { calls: ['DeleteScramUser'], clients: 'DELETE user', nodes: 'controller' },
  ],
  'rustmq.broker.BrokerReplicationService': [
    { calls: ['ReplicateStream', 'ReplicateData', 'SendHeartbeat', 'UpdateISR'], nodes: 'broker (own ID)' },
    { calls: ['GetLeaderEpoch'], nodes: 'broker' },
    { calls: ['GetISR', 'TransferLeadership'], nodes: 'controller, broker' },
  ],
  'rustmq.broker.PartitionManagementService': [
    { calls: ['AssignPartition', 'RemovePartition', 'UpdatePartitionConfig', 'MigratePartition'], nodes: 'controller' },
    { calls: ['GetPartitionState'], nodes: 'controller, broker' },
    { calls: ['VerifyReplica', 'ReadReplica', 'RepairReplica'], nodes: 'broker' },
  ],
  'rustmq.broker.TransactionService': [
    { calls: ['EnlistInTransaction', 'EndTransaction', 'FindNamedTransaction'], nodes: 'broker' },
  ],
  'rustmq.broker.SuspicionService': [{ calls: ['SuspectMember', 'SuspectWorker'], nodes: 'gateway' }],
  'rustmq.broker.IdleMemberService': [{ calls: ['KeepMembers'], nodes: 'gateway' }],
  'rustmq.broker.QueuePeerService': [
    {
      calls: ['ReadJobs', 'ShareReads', 'TrimJobs', 'RetainJobs', 'AddJob', 'SurveyStreams', 'EraseChunks'],
      nodes: 'broker',
    },
  ],
  'rustmq.broker.BackupPeerService': [
    {
      calls: [
        'ReadWatermarks',
        'ReadBackupFile',
        'ListDiskHolders',
        'RestorePartitions',
        'RestoreOffsets',
        'RestoreQueue',
      ],
      nodes: 'broker',
    },
    { calls: ['UploadPartitions', 'FlushBackup', 'CopyBackupFile'], nodes: 'broker (own ID)' },
  ],
  'rustmq.broker.KafkaGroupService': [
    {
      calls: ['JoinClassicGroup', 'SyncClassicGroup', 'HeartbeatClassicGroup', 'LeaveClassicGroup'],
      clients: 'READ group',
    },
    {
      calls: ['CommitClassicOffsets'],
      clients: 'READ group, WRITE transactional_id (if named); per entry: READ topic',
    },
    { calls: ['FetchKafkaOffsets'], clients: 'DESCRIBE group; per entry: DESCRIBE topic; filtered by: DESCRIBE topic' },
    { calls: ['DeleteClassicOffsets'], clients: 'DELETE group, READ topic' },
    {
      calls: ['DescribeClassicGroup', 'DescribeConsumerGroup'],
      clients: 'DESCRIBE group; filtered by: DESCRIBE topic',
    },
    { calls: ['HeartbeatConsumerGroup'], clients: 'READ group, DESCRIBE topic (if named); filtered by: READ topic' },
  ],
  'rustmq.broker.KafkaTransactionService': [
    { calls: ['ResolveTransaction', 'EndResolvedTransaction'], clients: 'WRITE transactional_id' },
  ],
  'rustmq.broker.KeyIndexService': [{ calls: ['LookUpKeys'], nodes: 'gateway' }],
  'rustmq.broker.ProducerStateService': [{ calls: ['DescribeProducers'], clients: 'READ topic' }],
  'rustmq.controller.GatewayDirectoryService': [{ calls: ['AnnounceGateway'], nodes: 'gateway' }],
  'rustmq.controller.NodeConditionService': [{ calls: ['ReadConditions', 'ReportConditions'], nodes: 'gateway' }],
  'rustmq.broker.HealthService': [{ calls: ['GetHealth', 'GetMetrics'], nodes: 'controller, broker, gateway' }],
  'rustmq.controller.ControllerBrokerService': [
    {
      calls: ['RegisterBroker', 'HeartbeatBroker', 'UnregisterBroker', 'AllocateProducerIds'],
      nodes: 'broker (own ID)',
    },
    { calls: ['WatchMetadata', 'GetClusterConfig'], nodes: 'controller, broker, gateway' },
    { calls: ['RevokeSession', 'RevokeSubject'], nodes: 'broker, gateway' },
    { calls: ['RestoreMetadata', 'FinishRestore', 'AlterRemoteLog'], nodes: 'broker' },
    {
      calls: ['CreatePartitions', 'DeletePartitions', 'ReassignPartitions', 'UpdateClusterConfig'],
      nodes: 'controller',
    },
  ],
  'rustmq.controller.ControllerRaftService': [
    {
      calls: ['RequestVote', 'PreVote', 'AppendEntries', 'InstallSnapshot', 'ReadIndex', 'TimeoutNow'],
      nodes: 'controller (own ID)',
    },
    { calls: ['TransferControllerLeadership', 'AddPeer', 'RemovePeer', 'GetConfiguration'], nodes: 'controller' },
  ],
};
