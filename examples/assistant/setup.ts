/** Run once by an administrator: creates the topics, the queues, and the user that the backend logs in as. */
import { backendPassword, connectAsAdmin } from '../common/cluster.ts';
import { deletionSettings } from '../common/deletions.ts';
import { askedTopic, conversationsTopic, questionsQueue, turnsTopic } from './shared.ts';

await using client = await connectAsAdmin();
const { admin } = client;

const streamTopic = 'assistant.chunks';
const expiringTable = { 'cleanup.policy': 'compact,delete', 'retention.ms': '30d' };
const topics = {
  [conversationsTopic]: { ...expiringTable, erasable: 'true', 'max.message.bytes': '64KiB' },
  [askedTopic]: { erasable: 'true', 'retention.ms': '30d', 'max.message.bytes': '64KiB' },
  [turnsTopic]: { erasable: 'true', 'retention.ms': '30d' },
  // Chunks are needed only for as long as the queue remembers their job.
  [streamTopic]: { erasable: 'true', 'retention.ms': '1d', 'segment.ms': '1h', 'backup.enable': 'false' },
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
await admin.queues.create('assistant.deletions', { ...deletionSettings, ifNotExists: true });

await admin.users.set('assistant', backendPassword());
const principal = 'User:assistant';
await admin.acls.create([
  { principal, operation: 'READ', resourceType: 'topic', resourceName: 'assistant.', prefixed: true },
  { principal, operation: 'WRITE', resourceType: 'topic', resourceName: 'assistant.', prefixed: true },
  // Erasing needs this. So does Stop, which cancels a job, because a token allows no more than its creator may do.
  { principal, operation: 'DELETE', resourceType: 'topic', resourceName: 'assistant.', prefixed: true },
  { principal, operation: 'CREATE', resourceType: 'token', resourceName: 'assistant' },
]);
console.log('created the topics, the queues and the user "assistant"');
