/** Decides who may do what: the grants of a page's token, and the changes that a page must ask the backend for. */
import { randomUUID } from 'node:crypto';
import { codec, isDomainError } from '@fleetmq/client';
import type { User } from '../common/accounts.ts';
import { eraseAll } from '../common/deletions.ts';
import { Refusal } from '../common/refusal.ts';
import { accounts, client } from './service.ts';
import type { RosterEntry } from './shared.ts';

const members = await client.table('chat.members', { value: codec.json<string>() });
const rosters = await client.table('chat.rosters', { value: codec.json<RosterEntry>() });
const producer = client.producer({ value: codec.json<string | false>() });

export async function createToken(user: User): Promise<string> {
  const ofOwnRooms = { resourceType: 'key', keysFrom: 'chat.members' } as const;
  const ofUser = { resourceType: 'key', keyPrefix: `${user.id}/` } as const;
  const { token } = await client.createToken({
    subject: user.id,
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
export async function createRoom(user: User, name: string): Promise<string> {
  if (name.trim() === '' || name.length > 60) throw new Refusal(400, 'A room name has 1 to 60 characters.');
  const room = randomUUID();
  await addMember(room, name, user);
  return room;
}

export async function invite(user: User, room: string, guestName: string): Promise<void> {
  const name = await requireMember(user, room);
  const guest = await accounts.find(guestName);
  if (guest === undefined) throw new Refusal(404, `There is no user "${guestName}".`);
  await addMember(room, name, guest);
}

/** Any member may remove any other. The last one cannot leave, because nobody could enter the room again. */
export async function remove(user: User, room: string, member: string): Promise<void> {
  await requireMember(user, room);
  await rosters.sync();
  if (!rosters.has(`${room}/${member}`)) throw new Refusal(404, 'That user is not a member of this room.');
  if (!hasOtherMembers(room, member))
    throw new Refusal(409, 'You are the last member. Invite someone, or delete the room.');
  await removeMember(room, member);
}

export async function deleteRoom(user: User, room: string): Promise<void> {
  await requireMember(user, room);
  if (hasOtherMembers(room, user.id)) throw new Refusal(409, 'Only the last member can delete a room.');
  // If this fails, the user is still a member, and can try again.
  await client.admin.erase('chat.messages', { key: room });
  await removeMember(room, user.id);
}

/** An offset alone would be ambiguous, because a room spans several partitions once the topic has been given more. */
export async function deleteMessage(user: User, room: string, partition: number, offset: number): Promise<void> {
  await requireMember(user, room);
  if (!Number.isSafeInteger(partition) || partition < 0) throw new Refusal(400, 'The partition is invalid.');
  if (!Number.isSafeInteger(offset) || offset < 0) throw new Refusal(400, 'The offset is invalid.');
  try {
    // The gateway has recorded the subject, so a page cannot have forged it.
    await client.admin.erase('chat.messages', { key: room, partition, offset, ifSubject: user.id });
  } catch (error) {
    if (!isDomainError(error) || !['INVALID_REQUEST', 'PARTITION_NOT_FOUND'].includes(error.code)) throw error;
    throw new Refusal(403, 'You can delete only your own messages.');
  }
}

/** Erases what the chat has about a deleted account. Each roster entry goes last, so a retry still finds its room. */
export async function eraseUser(id: string): Promise<void> {
  await rosters.sync();
  for (const key of [...rosters.keys()]) {
    const [room = '', member] = key.split('/');
    if (member !== id) continue;
    await removeMember(room, id);
    await client.admin.erase('chat.rosters', { key });
  }
  await eraseAll(client, 'chat.messages', { subject: id });
  await eraseAll(client, 'chat.rooms', { keyPrefix: `${id}/` });
  await eraseAll(client, 'chat.read', { keyPrefix: `${id}/` });
}

/** The user's page learns of the room last, when it may already read it. */
async function addMember(room: string, name: string, user: User): Promise<void> {
  await rosters.set(`${room}/${user.id}`, { name: user.name, isMember: true });
  await members.create(`${user.id}/${room}`, name);
  await producer.send('chat.rooms', name, { key: `${user.id}/${room}` });
}

/**
 * The roster changes after the membership, so a failure never leaves a member that it does not list.
 * Pages read their rooms with a view, which ignores tombstones, so a removed row has the value `false`.
 */
async function removeMember(room: string, member: string): Promise<void> {
  await producer.send('chat.rooms', false, { key: `${member}/${room}` });
  await members.delete(`${member}/${room}`);
  await rosters.update(`${room}/${member}`, (entry) => entry && { ...entry, isMember: false });
  // Checking afterwards also catches two last members who leave at the same time.
  await members.sync();
  if (hasOtherMembers(room, member)) return;
  await client.admin.erase('chat.messages', { key: room });
  await eraseAll(client, 'chat.rosters', { keyPrefix: `${room}/` });
}

function hasOtherMembers(room: string, member: string): boolean {
  return [...members.keys()].some((key) => key.endsWith(`/${room}`) && key !== `${member}/${room}`);
}

/** Returns the room's name. */
async function requireMember(user: User, room: string): Promise<string> {
  await members.sync();
  const name = members.get(`${user.id}/${room}`);
  if (name === undefined) throw new Refusal(403, 'You are not a member of this room.');
  return name;
}
