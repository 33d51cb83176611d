/** The requests and responses of groups that use Kafka's classic protocol. */
import type { TopicPartitionName } from '@fleetmq/shared';
import type { CommitRequest } from '../requests.ts';
import type { ClassicProtocol } from '../values.ts';

export interface ClassicMemberName {
  readonly groupId: string;
  readonly memberId: string;
  /** Empty unless the member is static. */
  readonly instanceId: string;
}

export interface ClassicCaller extends ClassicMemberName {
  readonly generation: number;
}

export interface ClassicJoinRequest extends ClassicMemberName {
  /** Identifies the client's request across polls and retries. If `memberId` is empty, it is the new member's ID. */
  readonly joinId: string;
  readonly clientId: string;
  readonly clientHost: string;
  readonly protocolType: string;
  readonly protocols: readonly ClassicProtocol[];
  readonly topics: readonly string[];
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
}

/** The group is waiting for other members. The caller keeps its session alive by repeating the request in time. */
export interface Pending {
  readonly pending: true;
  readonly memberId: string;
  readonly sessionTimeoutMs: number;
}

export interface ClassicJoined {
  readonly pending: false;
  readonly memberId: string;
  readonly generation: number;
  readonly protocolName: string;
  readonly leaderId: string;
  /** Empty unless the member is the leader. */
  readonly members: readonly {
    readonly memberId: string;
    readonly instanceId: string;
    readonly metadata: Uint8Array;
  }[];
  /** Whether the generation already has its assignment. */
  readonly assigned: boolean;
}

export interface ClassicSyncRequest extends ClassicCaller {
  readonly assignments: readonly {
    readonly memberId: string;
    readonly assignment: Uint8Array;
    readonly partitions: readonly TopicPartitionName[];
  }[];
}

export interface ClassicSynced {
  readonly pending: false;
  readonly protocolType: string;
  readonly protocolName: string;
  readonly assignment: Uint8Array;
}

export interface ClassicCommitRequest extends ClassicCaller, Pick<CommitRequest, 'offsets' | 'transaction'> {
  /** The client's request is too old to have a member epoch instead of a generation. */
  readonly classicOnly?: boolean;
}
