/** `fleetmq queue schedule`, `schedules` and `unschedule`. */
import type { ScheduleDescription } from '@fleetmq/client';
import { formatTiming, undecoded } from '@fleetmq/client/formats';
import type { Pair } from '../arguments/parse.ts';
import { CommandError, exitCode, UsageError } from '../failure.ts';
import { shellWord } from '../output/escape.ts';
import { contentColumns, plainContents } from '../output/jobs.ts';
import { say } from '../output/notices.ts';
import { type Column, printOne, printRows } from '../output/print.ts';
import { type CommonOptions, sayDone } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { withQueue } from './queue.ts';
import { type RunFlags, runOptionsIn } from './queue-jobs.ts';

type Schedule = ScheduleDescription<Uint8Array>;

interface ScheduleOptions extends CommonOptions, RunFlags {
  readonly skipIfPending?: boolean;
  readonly cron?: string;
  readonly timeZone?: string;
  readonly every?: number;
  readonly key?: string;
  readonly header?: readonly Pair[];
}

const timingOf = (schedule: Schedule): string =>
  `${formatTiming(schedule)}${schedule.skipIfPending ? ' unless pending' : ''}`;
const nextTimeOf = ({ nextAtMs }: Schedule): string => new Date(nextAtMs).toISOString();

export async function setSchedule(
  terminal: Terminal,
  name: string,
  id: string,
  value: string,
  options: ScheduleOptions,
): Promise<void> {
  const { cron, timeZone, every: everyMs, key, header: headers, skipIfPending } = options;
  if (cron === undefined && everyMs === undefined) throw new UsageError('give either --cron or --every');
  await withQueue(terminal, options, name, async (client) => {
    const job = {
      key: key === undefined ? undefined : Buffer.from(key),
      headers,
      skipIfPending,
      ...runOptionsIn(options),
    };
    const schedule = await client
      .queue(name, undecoded)
      .schedule(id, { cron, timeZone, everyMs }, Buffer.from(value), job);
    await printOne(terminal, options.output, plainContents(schedule), () => [
      `schedule ${id} of queue ${name}: ${timingOf(schedule)}, next at ${nextTimeOf(schedule)}`,
    ]);
  });
}

const columns: Column<Schedule>[] = [
  { title: 'SCHEDULE', value: ({ id }) => id },
  { title: 'TIMING', value: timingOf },
  { title: 'NEXT', value: nextTimeOf },
  { title: 'STATE', value: ({ problem }) => (problem === undefined ? 'active' : 'failing') },
  ...contentColumns,
];

export async function listSchedules(terminal: Terminal, name: string, options: CommonOptions): Promise<void> {
  await withQueue(terminal, options, name, async (client) => {
    const schedules = await client.queue(name, undecoded).schedules();
    await printRows(terminal, options.output, schedules, columns, plainContents);
    for (const { id, problem } of schedules) {
      if (problem !== undefined) await say(terminal, options, `${id}: ${problem}`);
    }
  });
}

export async function removeSchedule(
  terminal: Terminal,
  name: string,
  id: string,
  options: CommonOptions,
): Promise<void> {
  await withQueue(terminal, options, name, async (client) => {
    if (await client.queue(name).unschedule(id)) return;
    throw new CommandError({
      exitCode: exitCode.failed,
      code: 'SCHEDULE_NOT_FOUND',
      message: `queue ${name} has no schedule ${id}`,
      advice: `fleetmq queue schedules ${shellWord(name)}`,
    });
  });
  await sayDone(terminal, options, `removed schedule ${id} of queue ${name}`, { queue: name, id, removed: true });
}
