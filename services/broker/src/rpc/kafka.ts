/** The coordinator calls with which gateways serve Kafka's protocol, on the internal listener only. */
import type { ServiceImpl } from '@connectrpc/connect';
import { KafkaGroupService, KafkaTransactionService, TransactionPurpose } from '@fleetmq/gen/broker/kafka';
import { durationFromProto, durationToProto } from '@fleetmq/metadata/wire';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { rightsOf } from '@fleetmq/security/gate';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { perAllowedTopic, visibleConsumer, visibleOffsets } from '../shell/coordinators/group-access.ts';
import type { GroupHost } from '../shell/coordinators/groups.ts';
import { patternFor } from '../shell/coordinators/topic-matcher.ts';
import {
  classicCallerFromProto,
  commitFromProto,
  kafkaOffsetToProto,
  kafkaPosition,
  offsetToProto,
  partitionsFromProto,
} from '../wire/groups.ts';
import { targetOf } from '../wire/offsets.ts';
import { endFromProto } from '../wire/transactions.ts';
import type { RpcContext } from './context.ts';

const purposes: Readonly<Partial<Record<TransactionPurpose, 'open' | 'write' | 'end'>>> = {
  [TransactionPurpose.OPEN]: 'open',
  [TransactionPurpose.WRITE]: 'write',
  [TransactionPurpose.END]: 'end',
};

export function kafkaGroupRoutes(context: RpcContext): ServiceRoutes {
  const { groups, groupTransactions, barriers, matcher } = context;
  const hostOf = (groupId: string): Promise<GroupHost> => groups.hostOf(groupId, 'internal');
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
      const host = await hostOf(request.groupId);
      await matcher.prepareGroup(host.coordinator.groups.get(request.groupId));
      await host.call((coordinator, moment) => coordinator.kafkaProtocolOf(request.groupId).leave(request, moment));
      return {};
    },
    async commitClassicOffsets(request, call) {
      const { offsets: all, transaction } = commitFromProto(
        { ...request, memberId: '', memberEpoch: 0 },
        kafkaPosition,
      );
      const caller = { ...classicCallerFromProto(request), classicOnly: request.classicOnly };
      const host = await hostOf(request.groupId);
      const results = await perAllowedTopic(rightsOf(call), 'READ', all, (offsets) => {
        const commit = () =>
          host.call((coordinator, moment) =>
            coordinator.kafkaProtocolOf(request.groupId).commit({ ...caller, offsets, transaction }, moment),
          );
        return transaction === undefined ? commit() : groupTransactions.enlisted(request, commit);
      });
      for (const each of results) if ('error' in each) context.conditions.noteRefusal(each.error);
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
    ...parityCalls(context),
  });
}

type ParityCalls = Pick<
  ServiceImpl<typeof KafkaGroupService>,
  'fetchKafkaOffsets' | 'heartbeatConsumerGroup' | 'describeConsumerGroup'
>;

/** The calls that need `kafkaParityLevel`. */
function parityCalls({ groups, matcher }: RpcContext): ParityCalls {
  const hostOf = (groupId: string): Promise<GroupHost> => {
    return groups.hostOf(groupId, 'internal');
  };
  return {
    async fetchKafkaOffsets(request, call) {
      const { groupId, caller, requireStable: isStable } = request;
      const rights = rightsOf(call);
      const host = await hostOf(groupId);
      const results = await perAllowedTopic(rights, 'DESCRIBE', partitionsFromProto(request.partitions), (allowed) =>
        host.callForCertain((coordinator, { topics }) => {
          if (caller !== undefined) coordinator.consumer.assertCurrent(classicCallerFromProto(request));
          const offsets = coordinator.kafkaOffsets(groupId, allowed, { topics, isStable });
          return { answer: visibleOffsets(rights, offsets), records: [] };
        }),
      );
      return { offsets: results.map(kafkaOffsetToProto) };
    },
    async heartbeatConsumerGroup(request, call) {
      const { groupId, topicPattern } = request;
      await matcher.prepare(topicPattern ?? '').catch((error: unknown) => {
        throw isDomainError(error) ? new DomainError('INVALID_PATTERN', error.message) : error;
      });
      const heartbeat = {
        ...request,
        rebalanceTimeoutMs: durationFromProto(request.rebalanceTimeout, 'rebalance_timeout'),
        topics: request.subscription?.topics,
        topicPattern: topicPattern && patternFor(rightsOf(call), topicPattern),
        owned: request.owned?.topics,
      };
      const host = await hostOf(groupId);
      await matcher.prepareGroup(host.coordinator.groups.get(groupId));
      const status = await host.call(({ consumer }, moment) => consumer.heartbeat(heartbeat, moment));
      return {
        memberEpoch: status.memberEpoch,
        heartbeatInterval: durationToProto(status.heartbeatMs),
        ...(status.assignment && { assignment: { topics: status.assignment } }),
      };
    },
    async describeConsumerGroup({ groupId }, call) {
      const host = await hostOf(groupId);
      const group = await host.call(({ consumer }, { topics }) => ({
        answer: consumer.describe(groupId, topics),
        records: [],
      }));
      return { ...group, members: group.members.map((member) => visibleConsumer(rightsOf(call), member)) };
    },
  };
}

export function kafkaTransactionRoutes({ transactions }: RpcContext): ServiceRoutes {
  return typedRoutes(KafkaTransactionService, {
    resolveTransaction(request, { signal }) {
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
