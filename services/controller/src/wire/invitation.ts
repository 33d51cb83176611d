/** Encodes an invitation as the text that an operator copies to a new machine. */
import { create, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { base64Encode } from '@bufbuild/protobuf/wire';
import { InvitationSchema } from '@fleetmq/gen/controller/servers';
import { invitationPrefix } from '@fleetmq/metadata';

export function encodeInvitation(fields: MessageInitShape<typeof InvitationSchema>): string {
  return invitationPrefix + base64Encode(toBinary(InvitationSchema, create(InvitationSchema, fields)), 'url');
}
