/** Encodes a KeepMembersRequest. A member is encoded once, because it is sent in every round of its wait. */
import { IdleMemberField, KeepMembersRequestField } from '@fleetmq/gen/fields';
import { WireWriter } from '@fleetmq/shared';

export interface IdleMemberName {
  readonly groupId: string;
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly partitionCount: number;
}

/** Returns one entry of `members`. A request is any number of these in a row. */
export function encodeIdleMember(member: IdleMemberName, coordinatorPartition: number): Uint8Array {
  const writer = WireWriter.transient(128);
  const start = writer.beginMessage(KeepMembersRequestField.members);
  writer.textField(IdleMemberField.groupId, member.groupId);
  writer.textField(IdleMemberField.memberId, member.memberId);
  writer.varintField(IdleMemberField.memberEpoch, member.memberEpoch);
  writer.varintField(IdleMemberField.partitionCount, member.partitionCount);
  writer.varintField(IdleMemberField.coordinatorPartition, coordinatorPartition);
  return writer.endMessage(start).finish();
}
