/** `fleetmq partition lead`. */
import type { WantedLeader } from '@fleetmq/client';
import { type ElectedLeader, ElectedLeaderSchema } from '@fleetmq/gen/controller/admin';
import { Unhealthy, UsageError } from '../failure.ts';
import { say } from '../output/notices.ts';
import { type Column, plainOf, printRows } from '../output/print.ts';
import { countOf } from '../output/words.ts';
import { type CommonOptions, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';

interface LeadOptions extends CommonOptions {
  readonly partition?: readonly number[];
  readonly to?: number;
  readonly unsafeLoseRecords?: boolean;
}

const columns: Column<ElectedLeader>[] = [
  { title: 'TOPIC', value: ({ topicPartition }) => topicPartition?.topic ?? '' },
  { title: 'PARTITION', value: ({ topicPartition }) => topicPartition?.partition ?? '', align: 'right' },
  { title: 'FROM', value: ({ oldLeaderId }) => nameOf(oldLeaderId), align: 'right' },
  { title: 'LEADER', value: ({ leaderId }) => nameOf(leaderId), align: 'right' },
  { title: 'ERROR', value: ({ errorMessage }) => errorMessage },
];

/** Without a topic, it covers every partition whose preferred leader is in sync but not leading. It fails if any transfer does. */
export async function electLeaders(terminal: Terminal, topic: string | undefined, options: LeadOptions): Promise<void> {
  const { partition, to, unsafeLoseRecords = false } = options;
  if (topic === undefined && (partition !== undefined || to !== undefined)) {
    throw new UsageError('--partition and --to need a topic');
  }
  if (unsafeLoseRecords && (partition === undefined || to === undefined)) {
    throw new UsageError('--unsafe-lose-records needs a topic, --partition and --to');
  }
  await withClient(terminal, options, async ({ admin }) => {
    const numbers =
      topic === undefined
        ? []
        : (partition ?? (await admin.topics.describe(topic)).topic.partitions.map((each) => each.partition));
    const wanted = numbers.map(
      (number): WantedLeader => ({
        topic: topic as string,
        partition: number,
        unsafeLoseRecords,
        ...(to !== undefined && { leaderId: to }),
      }),
    );
    const results = await admin.leaders.elect(wanted);
    await printRows(terminal, options.output, results, columns, (each) => plainOf(ElectedLeaderSchema, each));
    const moved = results.filter(({ errorCode, oldLeaderId, leaderId }) => errorCode === 0 && oldLeaderId !== leaderId);
    await say(terminal, options, `${moved.length} of ${countOf(results.length, 'partition')} changed leader`);
    const failed = results.filter(({ errorCode }) => errorCode !== 0);
    if (failed.length > 0)
      throw new Unhealthy(`could not transfer the leadership of ${countOf(failed.length, 'partition')}`);
  });
}

function nameOf(brokerId: number): string | number {
  return brokerId === 0 ? 'none' : brokerId;
}
