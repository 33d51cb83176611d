/** The coordinator calls with which gateways serve Kafka's protocol, on the internal listener only. */
import { KafkaGroupService, KafkaTransactionService, TransactionPurpose } from '@fleetmq/gen/broker/kafka';
import { kafkaLevel, levelOf, type MetadataImage } from '@fleetmq/metadata';
import { durationFromProto } from '@fleetmq/metadata/wire';
import { rightsOf } from '@fleetmq/security/gate';
import { DomainError } from '@fleetmq/shared';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/shared/runtime';
import { perAllowedTopic } from '../shell/coordinators/group-access.ts';
import type { GroupHost } from '../shell/coordinators/groups.ts';
import { classicCallerFromProto, commitFromProto, offsetToProto } from '../wire/groups.ts';
import { targetOf } from '../wire/offsets.ts';
import { endFromProto } from '../wire/transactions.ts';
import type { RpcContext } from './context.ts';

const purposes: Readonly<Partial<Record<TransactionPurpose, 'open' | 'write' | 'end'>>> = {
  [TransactionPurpose.OPEN]: 'open',
  [TransactionPurpose.WRITE]: 'write',
  [TransactionPurpose.END]: 'end',
};

/**
 * A gateway serves Kafka clients only at this level, so a broker that has not seen it is starting or lagging. The error
 * must be retriable, because clients treat UNSUPPORTED_VERSION as fatal.
 */
function assertLevel({ cluster }: Pick<MetadataImage, 'cluster'>): void {
  const { name, level } = kafkaLevel;
  if (levelOf(cluster.features, name) >= level) return;
  throw new DomainError('NOT_AVAILABLE', `this broker's metadata has not reached ${name} ${level}`, {
    retryAfterMs: 50,
  });
}

export function kafkaGroupRoutes(context: RpcContext): ServiceRoutes {
  const { groups, groupTransactions, barriers, matcher, image } = context;
  const hostOf = (groupId: string): Promise<GroupHost> => {
    assertLevel(image);
    return groups.hostOf(groupId, 'internal');
  };
  return typedRoutes(KafkaGroupService, {
    async joinClassicGroup(request, { signal }) {
      const join = {
        ...request,
        // Bytes are copied because they are views of the request, and outlive it.
        protocols: request.protocols.map(({ name, metadata }) => ({ name, metadata: new Uint8Array(metadata) })),
        sessionTimeoutMs: durationFromProto(request.sessionTimeout, 'session_timeout') ?? 0,
        rebalanceTimeoutMs: durationFromProto(request.rebalanceTimeout, 'rebalance_timeout') ?? 0,
      };
      const result = await barriers.poll(request.groupId, signal, async (pending) => {
        const host = await hostOf(request.groupId);
        // With its member ID, a static member that was replaced while it waited is fenced instead of joining again.
        const memberId = pending?.memberId ?? request.memberId;
        return host.call(({ classic }, moment) => classic.join({ ...join, memberId }, moment));
      });
      return result.pending ? result : { ...result, members: [...result.members] };
    },
    syncClassicGroup(request, { signal }) {
      const assignments = request.assignments.map(({ memberId, assignment, partitions }) => {
        return { memberId, assignment: new Uint8Array(assignment), partitions: partitions.map(targetOf) };
      });
      return barriers.poll(request.groupId, signal, async () => {
        const host = await hostOf(request.groupId);
        return host.call(({ classic }, moment) =>
          classic.sync({ ...classicCallerFromProto(request), assignments }, moment),
        );
      });
    },
    async heartbeatClassicGroup(request) {
      await (await hostOf(request.groupId)).call(({ classic }, moment) =>
        classic.heartbeat(classicCallerFromProto(request), moment),
      );
      return {};
    },
    async leaveClassicGroup(request) {
      await (await hostOf(request.groupId)).call(({ classic }, moment) => classic.leave(request, moment));
      return {};
    },
    async commitClassicOffsets(request, call) {
      const { offsets: all, transaction } = commitFromProto({ ...request, memberId: '', memberEpoch: 0 });
      const host = await hostOf(request.groupId);
      const results = await perAllowedTopic(rightsOf(call), 'READ', all, (offsets) => {
        const commit = () =>
          host.call(({ classic }, moment) =>
            classic.commit({ ...classicCallerFromProto(request), offsets, transaction }, moment),
          );
        return transaction === undefined ? commit() : groupTransactions.enlisted(request, commit);
      });
      return { offsets: results.map(offsetToProto) };
    },
    async deleteClassicOffsets({ groupId, topic, partitions }) {
      const host = await hostOf(groupId);
      await matcher.prepareGroup(host.coordinator.groups.get(groupId));
      await host.callForCertain((coordinator, moment) => coordinator.deleteOffsets(groupId, topic, moment, partitions));
      return {};
    },
    async describeClassicGroup({ groupId }, call) {
      const host = await hostOf(groupId);
      const group = await host.call((coordinator) => ({
        answer: coordinator.describeClassic(groupId),
        records: [],
      }));
      const members = group.members.map((member) => {
        const partitions = member.partitions.filter(({ topic }) => rightsOf(call).allows('DESCRIBE', 'topic', topic));
        return { ...member, partitions };
      });
      return { ...group, members };
    },
  });
}

export function kafkaTransactionRoutes({ transactions, image }: RpcContext): ServiceRoutes {
  return typedRoutes(KafkaTransactionService, {
    resolveTransaction(request, { signal }) {
      assertLevel(image);
      const purpose = purposes[request.purpose];
      if (purpose === undefined) throw new DomainError('INVALID_REQUEST', `invalid purpose ${request.purpose}`);
      return transactions.resolve({ ...request, purpose }, { listener: 'internal', signal });
    },
    async endResolvedTransaction(request, { signal }) {
      const end = { ...endFromProto(request, request.committed), keepsEpoch: true };
      await transactions.end(end, { listener: 'internal', signal });
      return {};
    },
  });
}
