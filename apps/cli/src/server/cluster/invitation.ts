/** Reads an invitation, however a shell or an editor has saved it. No error may quote it, because it is a secret. */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fromBinary } from '@bufbuild/protobuf';
import { type Invitation, InvitationSchema } from '@fleetmq/gen/controller/servers';
import { invitationPrefix } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import type { Member } from './member-file.ts';

export function readInvitation(path: string): Invitation {
  if (path.includes(invitationPrefix) && path.length > 100 && !path.includes('/'))
    throw new DomainError('INVALID_CONFIG', 'join-file takes the name of a file: save the invitation in one');
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (cause) {
    throw new DomainError('INVALID_CONFIG', `cannot read join-file ${path}: ${(cause as NodeJS.ErrnoException).code}`, {
      cause,
    });
  }
  const invitation = parseInvitation(bytes);
  if (invitation !== undefined) return invitation;
  throw new DomainError(
    'INVALID_CONFIG',
    `join-file ${path} must have exactly one whole invitation: save the output of fleetmq cluster invite there`,
  );
}

/** The text is ASCII, so dropping all else undoes UTF-16, byte order marks and wrapped lines. */
export function parseInvitation(bytes: Buffer): Invitation | undefined {
  const [, text, ...others] = bytes
    .toString('latin1')
    .replace(/[^!-~]/g, '')
    .split(invitationPrefix);
  if (text === undefined || others.length > 0) return undefined;
  try {
    const invitation = fromBinary(InvitationSchema, Buffer.from(text.replace(/[^\w-].*/, ''), 'base64url'));
    if (invitation.ca !== '') new X509Certificate(invitation.ca);
    // The expiry is the last field, so a truncated invitation lacks it.
    return invitation.expiresAtMs > 0n && invitation.joinAddresses.length > 0 ? invitation : undefined;
  } catch {
    return undefined;
  }
}

export function modeOfInvitation({ ca }: Invitation): Member['mode'] {
  return ca === '' ? 'open' : 'secured';
}
