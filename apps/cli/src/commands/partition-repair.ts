/** `fleetmq partition repair`. */
import type { PartitionRef, RepairedRange } from '@fleetmq/client';
import { formatTopicPartition } from '@fleetmq/shared';
import { Unhealthy } from '../failure.ts';
import { say } from '../output/notices.ts';
import { type Column, printRows } from '../output/print.ts';
import { countOf } from '../output/words.ts';
import { type CommonOptions, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';

interface RepairOptions extends CommonOptions {
  readonly partition?: readonly number[];
  readonly dryRun?: boolean;
  readonly unsafeLoseRecords?: boolean;
  readonly gone?: readonly string[];
}

type Row = PartitionRef & RepairedRange;

const columns: Column<Row>[] = [
  { title: 'PARTITION', value: ({ partition }) => partition, align: 'right' },
  { title: 'BROKER', value: ({ brokerId }) => brokerId, align: 'right' },
  { title: 'OFFSETS', value: ({ startOffset, endOffset }) => `${startOffset}-${endOffset - 1}` },
  { title: 'OUTCOME', value: ({ outcome }) => outcome },
  { title: 'SOURCE', value: ({ source, unreadableSources }) => source || unreadableSources.join(', ') || '-' },
  { title: 'KEPT IN', value: ({ keptPath }) => keptPath || '-' },
];

/** Except in a dry run, it fails if a range stays corrupt. */
export async function repairPartitions(terminal: Terminal, topic: string, options: RepairOptions): Promise<void> {
  const { dryRun = false, unsafeLoseRecords = false, gone: goneSources = [] } = options;
  const request = { dryRun, unsafeLoseRecords, goneSources };
  const rows: Row[] = [];
  await withClient(terminal, options, async ({ admin }) => {
    const numbers =
      options.partition ?? (await admin.topics.describe(topic)).topic.partitions.map((each) => each.partition);
    try {
      for (const partition of numbers) {
        const { ranges, warnings } = await admin.repairPartition({ topic, partition }, request);
        rows.push(...ranges.map((range) => ({ topic, partition, ...range })));
        for (const warning of warnings)
          await say(terminal, {}, `warning: ${formatTopicPartition(topic, partition)}: ${warning}`);
      }
    } catch (error) {
      // The operator must learn what was given up before the failure.
      if (rows.length > 0) await printRows(terminal, options.output, rows, columns);
      throw error;
    }
  });
  await printRows(terminal, options.output, rows, columns);
  const advice = adviceFor(rows, goneSources);
  if (rows.length === 0) await say(terminal, options, `found no corruption in topic ${topic}`);
  else if (dryRun) {
    await say(terminal, options, [`dry run: would repair ${rangesOf(rows, 'repairable')}`, ...advice].join('; '));
  } else {
    await say(terminal, options, `repaired ${rangesOf(rows, 'repaired')} and gave up ${rangesOf(rows, 'given-up')}`);
    if (advice.length > 0) throw new Unhealthy(advice.join('; '));
  }
}

/** Offsets that are corrupt on several replicas count once. */
function rangesOf(rows: readonly Row[], outcome: Row['outcome']): string {
  const matching = rows.filter((row) => row.outcome === outcome);
  return countOf(new Set(matching.map((row) => `${row.partition} ${row.startOffset} ${row.endOffset}`)).size, 'range');
}

/** Returns what to do about the ranges that stay corrupt. */
function adviceFor(rows: readonly Row[], gone: readonly string[]): string[] {
  const down = [...new Set(rows.flatMap(({ unreadableSources }) => unreadableSources))];
  const sources = [...gone, ...down].map((name) => name.replace('broker ', '')).join(',');
  const flags = `--unsafe-lose-records${sources && ` --gone ${sources}`}`;
  if (down.length > 0) {
    const [names, them] = [
      down.map((name) => (name === 'backup' ? 'the backup' : name)),
      down.length > 1 ? 'them' : 'it',
    ];
    return [
      `${names.join(' and ')} may have a copy of ${rangesOf(rows, 'source-down')}, but cannot be read: bring ${them} ` +
        `back and try again. Only if that is impossible, give up those records with ${flags}`,
    ];
  }
  if (!rows.some(({ outcome }) => outcome === 'no-copy')) return [];
  return [`found no intact copy of ${rangesOf(rows, 'no-copy')}: give up those records with ${flags}`];
}
