/** Run once by an administrator: creates the topics, and the user that the backend logs in as. */
import { readFile } from 'node:fs/promises';
import { backendPassword, connectAs } from './cluster.ts';

const password = await readFile(process.env.ADMIN_PASSWORD_FILE ?? '.fleetmq/security/admin.password', 'utf8');
await using client = await connectAs('admin', password.trimEnd());
const { admin } = client;

const table = { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': '10min' };
await admin.createTopic('app.inbox', { partitions: 1, ifNotExists: true });
await admin.createTopic('app.todos', { config: table, ifNotExists: true });
await admin.queues.create('app.reports', { keepResultsMs: 3_600_000, ifNotExists: true });
await admin.users.set('backend', backendPassword());
const topics = { principal: 'User:backend', resourceType: 'topic', resourceName: 'app.', prefixed: true } as const;
await admin.acls.create([
  { ...topics, operation: 'READ' },
  { ...topics, operation: 'WRITE' },
  { principal: 'User:backend', operation: 'CREATE', resourceType: 'token', resourceName: 'backend' },
]);
await client.producer().send('app.inbox', 'Welcome! Every visitor gets this message.', { key: 'everyone' });
console.log('created the topics and the user "backend"');
