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
}

type Row = PartitionRef & RepairedRange;

const columns: Column<Row>[] = [
  { title: 'PARTITION', value: ({ partition }) => partition, align: 'right' },
  { title: 'BROKER', value: ({ brokerId }) => brokerId, align: 'right' },
  { title: 'OFFSETS', value: ({ startOffset, endOffset }) => `${startOffset}-${endOffset - 1}` },
  { title: 'OUTCOME', value: ({ outcome }) => outcome },
  { title: 'SOURCE', value: ({ source }) => source || '-' },
  { title: 'KEPT IN', value: ({ keptPath }) => keptPath || '-' },
];

/** Except in a dry run, it fails if a range stays corrupt. */
export async function repairPartitions(terminal: Terminal, topic: string, options: RepairOptions): Promise<void> {
  const { dryRun = false, unsafeLoseRecords = false } = options;
  const rows: Row[] = [];
  await withClient(terminal, options, async ({ admin }) => {
    const numbers =
      options.partition ?? (await admin.describeTopic(topic)).topic.partitions.map((each) => each.partition);
    try {
      for (const partition of numbers) {
        const { ranges, warnings } = await admin.repairPartition({ topic, partition }, { dryRun, unsafeLoseRecords });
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
  const count = (outcome: Row['outcome']): number => rows.filter((row) => row.outcome === outcome).length;
  const withoutCopy =
    `found no intact copy of ${countOf(count('no-copy'), 'corrupt range')}: bring back any replica that is down and ` +
    'try again, or give up those records with --unsafe-lose-records';
  if (rows.length === 0) await say(terminal, options, `found no corruption in topic ${topic}`);
  else if (dryRun) {
    const rest = count('no-copy') > 0 ? `; ${withoutCopy}` : '';
    await say(terminal, options, `dry run: would repair ${countOf(count('repairable'), 'range')}${rest}`);
  } else {
    await say(terminal, options, `repaired ${countOf(count('repaired'), 'range')} and gave up ${count('given-up')}`);
    if (count('no-copy') > 0) throw new Unhealthy(withoutCopy);
  }
}
