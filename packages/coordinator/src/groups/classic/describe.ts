/** Describes a group of any kind in the terms of Kafka's classic protocol. */
import type { TopicPartitionName } from '@fleetmq/shared';
import { summaryOf } from '../overview.ts';
import { type ClassicHead, type ClassicMember, type Group, isClassic, readableBy } from '../values.ts';
import { metadataOf } from './change.ts';

export interface ClassicDescription {
  readonly phase: ClassicHead['phase'] | 'empty';
  readonly protocolType: string;
  readonly protocolName: string;
  readonly consumerProtocol?: true;
  readonly members: readonly {
    readonly memberId: string;
    readonly instanceId: string;
    readonly clientId: string;
    readonly clientHost?: string;
    readonly metadata?: Uint8Array;
    readonly assignment?: Uint8Array;
    /** Only for members that are not classic. */
    readonly partitions: readonly TopicPartitionName[];
  }[];
}

/** As in Kafka, the subscriptions and assignments of a classic group are shown only while it is stable. */
export function describeClassic(group: Group): ClassicDescription {
  const { state, protocolType = '', consumerProtocol } = summaryOf(group);
  const members = [...group.members.values()];
  if (!isClassic(group)) {
    return {
      phase: state === 'reconciling' ? 'syncing' : state,
      protocolType,
      ...(consumerProtocol && { consumerProtocol }),
      protocolName: members[0]?.assignor ?? '',
      members: members.map((member) => {
        const { memberId, instanceId, clientId, clientHost } = member;
        return { memberId, instanceId, clientId, ...(clientHost && { clientHost }), partitions: readableBy(member) };
      }),
    };
  }
  const { phase, protocolName } = group.head.classic as ClassicHead;
  const describe = (member: ClassicMember): ClassicDescription['members'][number] => {
    const { memberId, instanceId, clientId, classic } = member;
    const names = { memberId, instanceId, clientId, clientHost: classic.clientHost, partitions: [] };
    const metadata = metadataOf(member, protocolName);
    return phase === 'stable' && metadata ? { ...names, metadata, assignment: classic.assignment } : names;
  };
  return { phase, protocolType, protocolName, members: (members as ClassicMember[]).map(describe) };
}
