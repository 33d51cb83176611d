/** The other systems' tokens are JWTs (HS256) with Centrifugo's claims. */
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import type { Ticket } from '../clients/client.ts';

export const secret = 'only-for-this-benchmark';

function sign(text: string): string {
  return createHmac('sha256', secret).update(text).digest('base64url');
}

export async function peerTicket(user: string, room: string): Promise<Ticket> {
  const parts = [
    { alg: 'HS256', typ: 'JWT' },
    { sub: user, channels: [room] },
  ];
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return { token: `${text}.${sign(text)}` };
}

/** Throws if the signature is invalid. */
export function roomOf(token: string): string {
  const [header, claims = '', signature] = token.split('.');
  assert.equal(signature, sign(`${header}.${claims}`));
  return JSON.parse(Buffer.from(claims, 'base64url').toString()).channels[0];
}
