/**
 * Decides which RPCs change nothing, so that they may be repeated. A new RPC declares `idempotency_level = NO_SIDE_EFFECTS`.
 * A released one cannot gain that option, which `buf breaking` refuses and which would open it to GET, so it is listed here.
 * Services are imported only as types, to keep their descriptors out of a page's first download.
 */
import type { DescMethod, DescService } from '@bufbuild/protobuf';
import type { AuthService } from '@fleetmq/gen/client/auth';
import type { ConsumerService } from '@fleetmq/gen/client/consumer';
import type { MetadataService } from '@fleetmq/gen/client/metadata';
import type { AdminService } from '@fleetmq/gen/controller/admin';

type Methods<Service extends DescService> = readonly (keyof Service['method'])[];

/** MethodOptions.IdempotencyLevel.NO_SIDE_EFFECTS. */
const noSideEffects = 1;

const undeclared: Readonly<Record<string, readonly string[]>> = {
  'rustmq.client.AuthService': ['whoAmI', 'listLoginMethods'] satisfies Methods<typeof AuthService>,
  'rustmq.client.ConsumerService': ['fetch', 'fetchBatch', 'fetchOffsets'] satisfies Methods<typeof ConsumerService>,
  'rustmq.client.MetadataService': [
    'getTopicMetadata',
    'listTopics',
    'getBrokerList',
    'getPartitionLeader',
    'getClusterMetadata',
  ] satisfies Methods<typeof MetadataService>,
  'rustmq.controller.AdminService': [
    'describeTopic',
    'describeClusterConfig',
    'describeCluster',
    'listReassignments',
    'listScramUsers',
    'listAcls',
    'listQuotas',
    'listControllers',
    'listFeatures',
  ] satisfies Methods<typeof AdminService>,
};

export function isReadOnly({ idempotency, parent, localName }: DescMethod): boolean {
  return idempotency === noSideEffects || undeclared[parent.typeName]?.includes(localName) === true;
}
