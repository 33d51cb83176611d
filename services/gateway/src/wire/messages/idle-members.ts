/** Encodes a KeepMembersRequest. A member is encoded once, because it is sent in every round of its wait. */
import { WireWriter } from '@fleetmq/shared';

export interface IdleMemberName {
  readonly groupId: string;
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly partitionCount: number;
}

/** Returns one entry of `members`. A request is any number of these in a row. */
export function encodeIdleMember(member: IdleMemberName, coordinatorPartition: number): Uint8Array {
  const writer = WireWriter.transient(128).textField(1, member.groupId).textField(2, member.memberId);
  writer.varintField(3, member.memberEpoch).varintField(4, member.partitionCount);
  const bytes = writer.varintField(5, coordinatorPartition).finish();
  return WireWriter.transient(bytes.length + 8)
    .bytesField(2, bytes)
    .finish();
}
