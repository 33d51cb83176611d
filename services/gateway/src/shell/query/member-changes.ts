/** Turns the member records that coordinators store into the group events of StreamingService.Subscribe. */
import type { GroupRecord } from '@fleetmq/coordinator';
import type { ClusterChange } from '../../domain/query/cluster-changes.ts';

export class MemberChanges {
  readonly #mayDescribe: (topic: string) => boolean;
  /** The epoch of each current member. It increases when the member joins, and when it gains or releases partitions. */
  readonly #epochs = new Map<string, number>();

  constructor(mayDescribe: (topic: string) => boolean) {
    this.#mayDescribe = mayDescribe;
  }

  /** Must be given the records of each group in order, from the start of the log. */
  apply(record: GroupRecord | undefined): ClusterChange | undefined {
    if (record?.kind !== 'member') return undefined;
    const { groupId, memberId, value: member } = record;
    const name = JSON.stringify([groupId, memberId]);
    const about = { category: 'group', resource: ['group', groupId] } as const;
    const ids = { group_id: groupId, member_id: memberId };
    if (member === undefined) {
      this.#epochs.delete(name);
      return { ...about, kind: 'member_left', detail: ids };
    }
    if (this.#epochs.get(name) === member.epoch) return undefined;
    this.#epochs.set(name, member.epoch);
    const assignment = [...member.held.values()]
      .filter(({ topic }) => this.#mayDescribe(topic))
      .map(({ topic, partition }) => ({ topic, partition }));
    const detail = { ...ids, client_id: member.clientId, member_epoch: member.epoch, assignment };
    // Only a join invalidates all of the member's earlier epochs at once.
    return { ...about, kind: member.knownEpoch === member.epoch ? 'member_joined' : 'assignment_changed', detail };
  }
}
