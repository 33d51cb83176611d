/** The requests and responses of Kafka clients with `group.protocol=consumer`. */
import type { ClassicMemberName } from '../classic/requests.ts';
import type { GroupStage } from '../overview.ts';
import type { Assignor, Member } from '../values.ts';

/** The member epochs that have a meaning of their own. Only a static member can stop. */
export const specialEpochs = { join: 0, leave: -1, stop: -2 } as const;

export interface OwnedTopic {
  readonly topicId: string;
  readonly partitions: number[];
}

export interface AssignedTopic extends OwnedTopic {
  readonly topic: string;
}

/** An optional field is undefined if it has not changed since the member's last heartbeat. */
export interface ConsumerHeartbeat extends ClassicMemberName {
  readonly memberEpoch: number;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rackId?: string | undefined;
  readonly rebalanceTimeoutMs?: number | undefined;
  readonly topics?: readonly string[] | undefined;
  readonly topicPattern?: string | undefined;
  readonly assignor?: string | undefined;
  readonly owned?: readonly OwnedTopic[] | undefined;
}

export interface ConsumerStatus {
  readonly memberEpoch: number;
  readonly heartbeatMs: number;
  /** Undefined if the member is certain to know it. */
  readonly assignment: AssignedTopic[] | undefined;
}

export interface ConsumerDescription {
  readonly state: GroupStage;
  readonly epoch: number;
  readonly assignor: Assignor;
  readonly members: readonly DescribedConsumer[];
}

export interface DescribedConsumer
  extends Pick<Member, 'memberId' | 'instanceId' | 'rackId' | 'clientId' | 'topics' | 'topicPattern'> {
  readonly memberEpoch: number;
  readonly clientHost: string;
  readonly assignment: AssignedTopic[];
  readonly target: AssignedTopic[];
}
