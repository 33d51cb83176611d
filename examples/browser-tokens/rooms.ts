/** Decides who may do what: the grants of a page's token, and the changes that a page must ask the backend for. */
import { randomUUID } from 'node:crypto';
import { codec, isDomainError } from '@fleetmq/client';
import { hasAccount } from './accounts.ts';
import { client, Refusal } from './service.ts';

const members = await client.table('chat.members', { value: codec.json<string>() });
const producer = client.producer({ value: codec.json<string | boolean>() });

export async function createToken(user: string): Promise<string> {
  const ofOwnRooms = { resourceType: 'key', keysFrom: 'chat.members' } as const;
  const ofUser = { resourceType: 'key', keyPrefix: `${user}/` } as const;
  const { token } = await client.createToken({
    subject: user,
    lifetimeMs: Number(process.env.TOKEN_MS ?? 900_000),
    scope: [
      { operation: 'ALL', resourceName: 'chat.messages', ...ofOwnRooms },
      { operation: 'ALL', resourceName: 'chat.presence', ...ofOwnRooms },
      { operation: 'READ', resourceName: 'chat.rosters', ...ofOwnRooms, keySeparator: '/' },
      { operation: 'READ', resourceName: 'chat.rooms', ...ofUser },
      { operation: 'ALL', resourceName: 'chat.read', ...ofUser },
    ],
  });
  return token;
}

/** Returns the room's ID, which is random so that nobody can join a room by creating it again. */
export async function createRoom(user: string, name: string): Promise<string> {
  if (name.trim() === '' || name.length > 60) throw new Refusal(400, 'A room name has 1 to 60 characters.');
  const room = randomUUID();
  await addMember(room, name, user);
  return room;
}

export async function invite(user: string, room: string, guest: string): Promise<void> {
  const name = await requireMember(user, room);
  if (!(await hasAccount(guest))) throw new Refusal(404, `There is no user "${guest}".`);
  await addMember(room, name, guest);
}

/**
 * Any member may remove any other. The roster changes last, so a failure never leaves a member that it does not list.
 * Pages read both lists with views, which ignore tombstones, so a removed row has the value `false`.
 */
export async function remove(user: string, room: string, member: string): Promise<void> {
  await requireMember(user, room);
  await producer.send('chat.rooms', false, { key: `${member}/${room}` });
  await members.delete(`${member}/${room}`);
  await producer.send('chat.rosters', false, { key: `${room}/${member}` });
}

/** An offset alone would be ambiguous, because a room spans several partitions once the topic has been given more. */
export async function deleteMessage(user: string, room: string, partition: number, offset: number): Promise<void> {
  await requireMember(user, room);
  if (!Number.isSafeInteger(partition) || partition < 0) throw new Refusal(400, 'The partition is invalid.');
  if (!Number.isSafeInteger(offset) || offset < 0) throw new Refusal(400, 'The offset is invalid.');
  try {
    // The gateway has recorded the subject, so a page cannot have forged it.
    await client.admin.erase('chat.messages', { key: room, partition, offset, ifSubject: user });
  } catch (error) {
    if (!isDomainError(error) || !['INVALID_REQUEST', 'PARTITION_NOT_FOUND'].includes(error.code)) throw error;
    throw new Refusal(403, 'You can delete only your own messages.');
  }
}

/** The user's page learns of the room last, when it may already read it. */
async function addMember(room: string, name: string, user: string): Promise<void> {
  await producer.send('chat.rosters', true, { key: `${room}/${user}` });
  await members.create(`${user}/${room}`, name);
  await producer.send('chat.rooms', name, { key: `${user}/${room}` });
}

/** Returns the room's name. */
async function requireMember(user: string, room: string): Promise<string> {
  await members.sync();
  const name = members.get(`${user}/${room}`);
  if (name === undefined) throw new Refusal(403, 'You are not a member of this room.');
  return name;
}
