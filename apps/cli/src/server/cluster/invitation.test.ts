import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { createAuthority } from '@fleetmq/certificates';
import { InvitationSchema } from '@fleetmq/gen/controller/servers';
import { parseInvitation, readInvitation } from './invitation.ts';

const fields = {
  clusterId: 'ours',
  ca: (await createAuthority()).cert,
  joinAddresses: ['a:1'],
  expiresAtMs: 2n ** 41n,
};
const bytes = toBinary(InvitationSchema, create(InvitationSchema, { ...fields, secret: new Uint8Array(32) }));
const text = `fleetmq-invitation-${Buffer.from(bytes).toString('base64url')}`;

test('an invitation is read as shells, editors and mail programs save it', () => {
  const utf16 = Buffer.from(`\ufeff${text}\r\n`, 'utf16le');
  const saved = [
    text,
    `\ufeff ${text}\r\n\r\n`,
    text.replace(/.{72}/g, '$&\n'),
    JSON.stringify({ invitation: text, id: 1 }),
    utf16,
    Buffer.from(utf16).swap16(),
  ];
  for (const each of saved) assert.partialDeepStrictEqual(parseInvitation(Buffer.from(each)), fields);
});

test('a truncated invitation is refused, and so are two', () => {
  for (let length = 0; length < text.length; length++)
    assert.equal(parseInvitation(Buffer.from(text.slice(0, length))), undefined);
  assert.equal(parseInvitation(Buffer.from(`${text}\n${text}`)), undefined);
});

test("an invitation in place of the file's name is not quoted", () => {
  assert.throws(() => readInvitation(text), {
    message: 'join-file takes the name of a file: save the invitation in one',
  });
});
