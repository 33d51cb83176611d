/** Run once by an administrator: creates the topics, the queue, and the user that the backend logs in as. */
import { backendPassword, connectAsAdmin } from '../common/cluster.ts';
import { conversationsTopic, questionsQueue, turnsTopic } from './shared.ts';

await using client = await connectAsAdmin();
const { admin } = client;

const streamTopic = 'assistant.chunks';
const expiringTable = { 'cleanup.policy': 'compact,delete', 'retention.ms': '30d' };
const topics = {
  [conversationsTopic]: { ...expiringTable, 'max.message.bytes': '64KiB' },
  [turnsTopic]: { 'retention.ms': '30d' },
  // Chunks are needed only for as long as the queue remembers their job.
  [streamTopic]: { 'retention.ms': '1d', 'segment.ms': '1h', 'backup.enable': 'false' },
  'assistant.accounts': { 'cleanup.policy': 'compact' },
  'assistant.sessions': expiringTable,
};
for (const [name, config] of Object.entries(topics)) await admin.topics.create(name, { config, ifNotExists: true });
await admin.queues.create(questionsQueue, {
  streamTopic,
  attempts: 3,
  backoffMs: 500,
  keepResultsMs: 3_600_000,
  keepDeadMs: 3_600_000,
  config: { 'max.message.bytes': '32KiB' },
  ifNotExists: true,
});

await admin.users.set('assistant', backendPassword());
const principal = 'User:assistant';
await admin.acls.create([
  { principal, operation: 'READ', resourceType: 'topic', resourceName: 'assistant.', prefixed: true },
  { principal, operation: 'WRITE', resourceType: 'topic', resourceName: 'assistant.', prefixed: true },
  // A token allows no more than its creator may do, and Stop cancels a job.
  { principal, operation: 'DELETE', resourceType: 'topic', resourceName: questionsQueue },
  { principal, operation: 'CREATE', resourceType: 'token', resourceName: 'assistant' },
]);
console.log('created the topics, the queue and the user "assistant"');
