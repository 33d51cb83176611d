/**
 * The cells of the topic list that take calls for each topic. The table renders only the rows in view, so their cost does not
 * depend on the number of topics, and a topic that is unavailable or denied leaves only its own cells empty.
 */
import type { Client } from '@fleetmq/client/web';
import { formatCount, unknown } from '../format.ts';
import { messageOf } from '../state/errors.ts';
import { type Resource, useResource } from '../state/resource.ts';
import { readTopicLogs } from './topic-stats.ts';

const kindEveryMs = 60_000;
const recordsEveryMs = 10_000;

export function KindCell({ topic }: { topic: string }) {
  const kind = useResource(topic, (client, signal) => readKind(client, topic, signal), kindEveryMs);
  return <Cell resource={kind} />;
}

export function RecordsCell({ topic }: { topic: string }) {
  const records = useResource(topic, (client, signal) => readRecords(client, topic, signal), recordsEveryMs);
  return <Cell resource={records} />;
}

function Cell({ resource: { value, error } }: { resource: Resource<string> }) {
  return error === undefined ? value : <span title={messageOf(error)}>{unknown}</span>;
}

async function readKind({ admin }: Client, topic: string, signal: AbortSignal): Promise<string> {
  const { config } = await admin.topics.describe(topic, { signal });
  const policy = config.find(({ name }) => name === 'cleanup.policy')?.value ?? '';
  if (policy === 'queue') return 'Queue';
  return policy.includes('compact') ? 'Table' : 'Topic';
}

async function readRecords(client: Client, topic: string, signal: AbortSignal): Promise<string> {
  const { partitions } = (await client.admin.topics.describe(topic, { signal })).topic;
  // The retries for such a partition would take the browser's few connections from the other rows.
  if (partitions.some(({ leaderId }) => leaderId === 0)) throw new Error('A partition has no leader.');
  const refs = partitions.map(({ partition }) => ({ topic, partition }));
  const { records } = await readTopicLogs(client, refs, signal);
  return formatCount(records);
}
