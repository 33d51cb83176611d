/** The calls of ControllerBrokerService with which the backup coordinator restores metadata. */

import type { ServiceImpl } from '@connectrpc/connect';
import type { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import { type MetadataImage, securityKey } from '@fleetmq/metadata';
import { schemaFromProto, securityEntryFromProto } from '@fleetmq/metadata/wire';
import { DomainError } from '@fleetmq/shared';
import { requireTopicByName } from '../domain/planning/plan.ts';
import { planAddSchemas } from '../domain/planning/plan-schemas.ts';
import type { CapacityGuard } from '../shell/metadata/capacity-guard.ts';
import type { TopicAdmin } from '../shell/metadata/topic-admin.ts';
import type { Proposals } from '../shell/raft/propose.ts';
import { finishRestoreFromProto } from '../wire/commands.ts';

export interface RestoreCallsOptions {
  readonly image: () => MetadataImage;
  readonly proposals: Proposals;
  readonly capacity: CapacityGuard;
  readonly topics: TopicAdmin;
}

type RestoreCalls = Pick<ServiceImpl<typeof ControllerBrokerService>, 'restoreMetadata' | 'finishRestore'>;

export function restoreCalls({ image, proposals, capacity, topics }: RestoreCallsOptions): RestoreCalls {
  return {
    async restoreMetadata(request, { signal }) {
      const { restoreId } = request;
      const call = { signal, validateOnly: false };
      if (restoreId === '') throw new DomainError('INVALID_REQUEST', 'restore_id is required');
      const put = request.security
        .map(securityEntryFromProto)
        .map((each) => (each.kind === 'user' ? { ...each, version: 0 } : each))
        .filter((each) => !image().security.has(securityKey(each)));
      const other = put.find(({ kind }) => kind !== 'user' && kind !== 'acl' && kind !== 'quota');
      if (other !== undefined) throw new DomainError('INVALID_REQUEST', `a restore cannot add a ${other.kind} entry`);
      if (put.length > 0)
        await proposals.propose({ kind: 'alter-security', put, remove: [], onlyIfNoUsers: false }, signal);
      const set = new Map(Object.entries(request.clusterConfig));
      if (set.size > 0) await topics.alterClusterConfig({ set, remove: [] }, call);
      for (const { name, partitionCount, replicationFactor, config } of request.newTopics) {
        if (image().topicByName(name)?.restoreId === restoreId) continue;
        const settings = new Map(Object.entries(config));
        await topics.create(
          { name, partitionCount, replicationFactor, config: settings, assignments: [], requestId: '', restoreId },
          call,
        );
      }
      for (const { name, schemas, lastSchemaVersion: lastVersion } of request.newTopics) {
        const topic = requireTopicByName(image(), name);
        const hasDeleted = lastVersion > (schemas.at(-1)?.version ?? 0);
        if ((schemas.length === 0 && !hasDeleted) || topic.lastSchemaVersion !== undefined) continue;
        const command = planAddSchemas(topic, schemas.map(schemaFromProto));
        await capacity.propose(hasDeleted ? { ...command, lastVersion } : command, signal);
      }
      return { metadataVersion: BigInt(image().version) };
    },
    async finishRestore(request, { signal }) {
      await proposals.propose(finishRestoreFromProto(request), signal);
      return { metadataVersion: BigInt(image().version) };
    },
  };
}
