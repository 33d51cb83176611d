/** `fleetmq topic list`. Scripts read its output, so that gains the details only on a terminal or with `--details`. */
import { type TopicSummary, TopicSummarySchema } from '@fleetmq/gen/client/metadata';
import { say } from '../output/notices.ts';
import { type Column, plainOf, printRows } from '../output/print.ts';
import { formatBytes } from '../output/words.ts';
import { type CommonOptions, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { readTopicDetails, type TopicDetails } from './topic-details.ts';

interface ListOptions extends CommonOptions {
  readonly prefix?: string;
  readonly internal?: boolean;
  readonly details?: boolean;
}

const topicColumns: Column<TopicSummary>[] = [
  { title: 'TOPIC', value: ({ name }) => name },
  { title: 'PARTITIONS', value: ({ partitionCount }) => partitionCount, align: 'right' },
  { title: 'REPLICAS', value: ({ replicationFactor }) => replicationFactor, align: 'right' },
  { title: 'ID', value: ({ topicId }) => topicId },
];

const importColumn: Column<TopicSummary> = { title: 'CLOSED BY', value: ({ importId }) => importId };

export async function listTopics(terminal: Terminal, options: ListOptions): Promise<void> {
  const { prefix = '', internal = false, output } = options;
  const hasDetails = options.details ?? (terminal.isOutputTerminal && output === 'table');
  await withClient(terminal, options, async ({ admin }) => {
    const topics = await admin.topics.list({ prefix, includeInternal: internal });
    const details = hasDetails ? await readTopicDetails(admin, topics, options) : undefined;
    const isImporting = topics.some(({ importId }) => importId !== '');
    const columns = [...topicColumns];
    if (isImporting) columns.push(importColumn);
    if (details !== undefined) columns.push(...detailColumns(details.byName));
    await printRows(terminal, output, topics, columns, (topic) => ({
      ...plainOf(TopicSummarySchema, topic),
      ...details?.byName.get(topic.name),
    }));
    if (details?.problem !== undefined) await say(terminal, options, `some details are missing: ${details.problem}`);
    if (isImporting && output === 'table') {
      const advice = 'to resume an import that has stopped, run "fleetmq import kafka" again, or add --abandon';
      await say(terminal, options, advice);
    }
  });
}

function detailColumns(byName: ReadonlyMap<string, TopicDetails>): Column<TopicSummary>[] {
  const size = (title: string, field: 'sizeBytes' | 'remoteBytes', absent: string): Column<TopicSummary> => ({
    title,
    align: 'right',
    value: ({ name }) => {
      const bytes = byName.get(name)?.[field];
      return bytes === undefined ? absent : formatBytes(bytes);
    },
  });
  const hasTiers = [...byName.values()].some(({ remoteBytes }) => remoteBytes !== undefined);
  return [
    { title: 'KIND', value: ({ name }) => byName.get(name)?.kind ?? '?' },
    { title: 'RECORDS', value: ({ name }) => byName.get(name)?.records ?? '?', align: 'right' },
    size(hasTiers ? 'LOCAL' : 'SIZE', 'sizeBytes', '?'),
    ...(hasTiers ? [size('REMOTE', 'remoteBytes', '-')] : []),
  ];
}
