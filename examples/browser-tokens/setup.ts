/** Run once by an administrator: creates the rooms, and the user that the backend logs in as. */
import { readFile } from 'node:fs/promises';
import { backendPassword, connectAs } from './cluster.ts';

const password = await readFile(process.env.ADMIN_PASSWORD_FILE ?? '.fleetmq/security/admin.password', 'utf8');
await using client = await connectAs('admin', password.trimEnd());
const { admin } = client;

for (const topic of ['room.lobby', 'room.news', 'room.staff']) await admin.createTopic(topic, { ifNotExists: true });
await admin.users.set('backend', backendPassword());
const rooms = { principal: 'User:backend', resourceType: 'topic', resourceName: 'room.', prefixed: true } as const;
await admin.acls.create([
  { ...rooms, operation: 'READ' },
  { ...rooms, operation: 'WRITE' },
  { principal: 'User:backend', operation: 'CREATE', resourceType: 'token', resourceName: 'backend' },
]);
await client.producer().send('room.news', 'Welcome! Visitors can read this room, but not write to it.');
console.log('created the rooms and the user "backend"');
