/** The handler of every Kafka API that is served, apart from Produce. An API without one does not compile. */
import type { Api, Request } from '@fleetmq/kafka';
import type { apis } from '@fleetmq/kafka/messages';
import { createAcls, deleteAcls, describeAcls } from './acls.ts';
import { alterConfigs, describeConfigs, incrementalAlterConfigs } from './configs.ts';
import { consumerGroupDescribe, consumerGroupHeartbeat } from './consumer-groups.ts';
import { type FetchCall, fetchRecords } from './fetch.ts';
import { deleteGroups, describeGroups, listGroups } from './group-admin.ts';
import { offsetFetch } from './group-offset-fetch.ts';
import { offsetCommit, offsetDelete, txnOffsetCommit } from './group-offsets.ts';
import { heartbeat, joinGroup, leaveGroup, syncGroup } from './groups.ts';
import { deleteRecords, describeLogDirs, listOffsets } from './log-offsets.ts';
import { apiVersions, describeCluster, findCoordinator, metadata } from './metadata.ts';
import type { Handler } from './session.ts';
import { createPartitions, createTopics, deleteTopics } from './topics.ts';
import { describeProducers, describeTransactions, listTransactions } from './transaction-admin.ts';
import { addOffsetsToTxn, addPartitionsToTxn, endTxn, initProducerId } from './transactions.ts';

type Handlers = {
  readonly [Name in Exclude<keyof typeof apis, 'Produce'>]: (typeof apis)[Name] extends Api<infer Input, infer Output>
    ? Handler<Input, Output, FetchCall>
    : never;
};

const handlers: Handlers = {
  ApiVersions: apiVersions,
  SaslHandshake: ({ mechanism }, { session, version }) => session.login.handshake(mechanism, version),
  SaslAuthenticate: ({ authBytes }, { session }) => session.login.step(authBytes),
  Metadata: metadata,
  Fetch: fetchRecords,
  ListOffsets: listOffsets,
  FindCoordinator: findCoordinator,
  JoinGroup: joinGroup,
  SyncGroup: syncGroup,
  Heartbeat: heartbeat,
  LeaveGroup: leaveGroup,
  OffsetCommit: offsetCommit,
  OffsetFetch: offsetFetch,
  OffsetDelete: offsetDelete,
  ListGroups: listGroups,
  DescribeGroups: describeGroups,
  DeleteGroups: deleteGroups,
  ConsumerGroupHeartbeat: consumerGroupHeartbeat,
  ConsumerGroupDescribe: consumerGroupDescribe,
  InitProducerId: initProducerId,
  AddPartitionsToTxn: addPartitionsToTxn,
  AddOffsetsToTxn: addOffsetsToTxn,
  TxnOffsetCommit: txnOffsetCommit,
  EndTxn: endTxn,
  ListTransactions: listTransactions,
  DescribeTransactions: describeTransactions,
  DescribeProducers: describeProducers,
  CreateTopics: createTopics,
  DeleteTopics: deleteTopics,
  CreatePartitions: createPartitions,
  DeleteRecords: deleteRecords,
  DescribeConfigs: describeConfigs,
  AlterConfigs: alterConfigs,
  IncrementalAlterConfigs: incrementalAlterConfigs,
  DescribeCluster: describeCluster,
  DescribeLogDirs: describeLogDirs,
  DescribeAcls: describeAcls,
  CreateAcls: createAcls,
  DeleteAcls: deleteAcls,
};

export async function handle({ api, body }: Request, call: FetchCall): Promise<object> {
  return await handlers[api.name as keyof Handlers](body as never, call);
}
