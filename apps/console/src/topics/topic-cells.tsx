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
const recordsEveryMs = 5_000;

export function KindCell({ topic }: { topic: string }) {
  const kind = useResource(topic, (client, signal) => readKind(client, topic, signal), kindEveryMs);
  return <Cell resource={kind} />;
}

export function RecordsCell({ topic }: { topic: string }) {
  const read = async (client: Client, signal: AbortSignal): Promise<string> => {
    const { records } = await readTopicLogs(client, topic, signal);
    return formatCount(records);
  };
  return <Cell resource={useResource(topic, read, recordsEveryMs)} />;
}

function Cell({ resource: { value, error } }: { resource: Resource<string> }) {
  return error === undefined ? value : <span title={messageOf(error)}>{unknown}</span>;
}

async function readKind({ admin }: Client, topic: string, signal: AbortSignal): Promise<string> {
  const { config } = await admin.describeTopic(topic, { signal });
  const policy = config.find(({ name }) => name === 'cleanup.policy')?.value ?? '';
  if (policy === 'queue') return 'Queue';
  return policy.includes('compact') ? 'Table' : 'Topic';
}
