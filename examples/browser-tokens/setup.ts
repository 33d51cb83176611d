/** Run once by an administrator: creates the topics, the queue, and the user that the backend logs in as. */
import { backendPassword, connectAsAdmin } from '../common/cluster.ts';
import { deletionSettings } from '../common/deletions.ts';

await using client = await connectAsAdmin();
const { admin } = client;

const table = { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': '10min' };
const erasableTable = { ...table, erasable: 'true' };
const expiring = { ...table, 'cleanup.policy': 'compact,delete' };
const heartbeats = { 'retention.ms': '10min', 'segment.ms': '10min', 'backup.enable': 'false' };
// USER and ROOM are random IDs.
const topics = {
  'chat.messages': { erasable: 'true', 'retention.ms': '-1', 'max.message.bytes': '32KiB' }, // ROOM: a Message
  'chat.members': table, // USER/ROOM: the room's name. This row is what grants access.
  'chat.rooms': erasableTable, // USER/ROOM: the room's name, or false once the user has left. Pages show this copy.
  'chat.rosters': erasableTable, // ROOM/USER: a RosterEntry
  'chat.presence': { ...heartbeats, 'max.message.bytes': '8KiB' }, // ROOM: a heartbeat
  'chat.read': erasableTable, // USER/ROOM: the offset of the last message that the user has seen
  'chat.accounts': table, // a name's hash: USER, and a password hash
  'chat.sessions': { ...expiring, 'retention.ms': '30d' }, // a cookie's hash: USER, and the name
};
for (const [name, config] of Object.entries(topics)) await admin.topics.create(name, { config, ifNotExists: true });
await admin.queues.create('chat.deletions', { ...deletionSettings, ifNotExists: true });

await admin.users.set('backend', backendPassword());
const principal = 'User:backend';
await admin.acls.create([
  { principal, operation: 'READ', resourceType: 'topic', resourceName: 'chat.', prefixed: true },
  { principal, operation: 'WRITE', resourceType: 'topic', resourceName: 'chat.', prefixed: true },
  { principal, operation: 'DELETE', resourceType: 'topic', resourceName: 'chat.', prefixed: true },
  { principal, operation: 'CREATE', resourceType: 'token', resourceName: 'backend' },
]);
// The backend and each of its end users get this rate separately.
await admin.quotas.set({ user: 'backend', produceBytesPerSecond: 100_000 });
console.log('created the topics, the queue and the user "backend"');
