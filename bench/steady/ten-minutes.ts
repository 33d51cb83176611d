/**
 * Checks that `fleetmq server` neither slows down nor grows under a long steady load, while segments roll, retention
 * deletes them, a backup runs and a second group catches up. It must fail rather than report a run that lacked any of
 * those. The scale multiplies the length of a minute, and every interval and size with it.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { type Client, connect } from '@fleetmq/client/node';
import type { ClientProcess } from '../client-process.ts';
import { formatCount, formatNumber } from '../page.ts';
import { forgetPeak, peakMb, withNodeOptions } from '../processes.ts';
import type { Rounds, Row } from '../results.ts';
import { say } from '../say.ts';
import type { Case, SuiteOptions } from '../suite.ts';
import { startSingleNode } from '../targets/single-node.ts';
import type { ServerProcess } from '../targets/target.ts';
import { type Evidence, omissionsIn } from './evidence.ts';
import { type CatchUp, catchUp, offsetsAt } from './late-group.ts';
import { openSteadyClient, steadyWorkload } from './steady-client.ts';

interface Minute {
  readonly p50: number;
  readonly p99: number;
  readonly peakMb: number;
}

const topic = 'steady';
const perSecond = 10_000;
const minutes = 10;
/** Durations in minutes. The server's two intervals are its defaults, and deletions begin in the second minute. */
const timing = { segment: 0.5, retention: 0.5, retentionCheck: 0.5, backup: 1 / 6, lateGroup: 4 };

export const tenMinutes: Case = {
  name: 'ten-minutes',
  method: '`fleetmq server` takes 10,000 records/s for ten minutes, with retention, a backup and a late group.',
  measure,
};

async function measure({ folder, scale, serverNodeOptions }: SuiteOptions): Promise<Rounds> {
  const minuteMs = 60_000 * scale;
  const msOf = (name: keyof typeof timing): number => Math.round(timing[name] * minuteMs);
  const flags = [
    `--backup.url=${pathToFileURL(join(folder, 'store')).href}`,
    `--backup.interval-ms=${msOf('backup')}`,
    `--broker.retention-check-ms=${msOf('retentionCheck')}`,
  ];
  await using stack = new AsyncDisposableStack();
  const node = stack.use(await withNodeOptions(serverNodeOptions, () => startSingleNode(folder, flags)));
  const server = node.processes[0] as ServerProcess;
  say(`${server.name} has PID ${server.pid}`);
  const partitionBytesPerMs = (perSecond * steadyWorkload.size) / steadyWorkload.partitions / 1000;
  const retention = { 'retention.ms': String(msOf('retention')) };
  const topicConfig = { ...retention, 'segment.bytes': String(Math.round(partitionBytesPerMs * msOf('segment'))) };
  const mq = stack.use(await connect({ url: node.url }));
  const client = await openSteadyClient(
    stack,
    { kind: 'fleetmq', gateway: node.url, brokers: [], topicConfig },
    topic,
    1,
  );
  const loadEnded = new AbortController();
  stack.defer(() => loadEnded.abort());

  /** Retention is suspended meanwhile, because it would delete the earliest records before the group has read them. */
  const joinLate = async (): Promise<CatchUp> => {
    const { signal } = loadEnded;
    await sleep(msOf('lateGroup') - msOf('retentionCheck'), undefined, { signal });
    await mq.admin.topics.configure(topic, { config: { 'retention.ms': '-1' } });
    // A deletion that has already begun needs time to finish.
    await sleep(msOf('retentionCheck'), undefined, { signal });
    say('  the late group starts');
    const late = await catchUp(mq, topic, signal);
    say(`  the late group has caught up: ${formatCount(late.records)} records in ${formatNumber(late.seconds)} s`);
    await mq.admin.topics.configure(topic, { config: retention });
    return late;
  };
  const load = async (): Promise<Minute[]> => {
    const measured = await offerLoad(client, server, minuteMs / 1000);
    loadEnded.abort(new Error('the late group had not caught up when the load ended'));
    return measured;
  };

  const [measured, late] = await Promise.all([load(), joinLate()]);
  const omissions = omissionsIn(await gatherEvidence(mq, late, minuteMs));
  if (omissions.length > 0) throw new Error(omissions.join('; '));
  return { rounds: [rowsOf(measured, late)] };
}

async function offerLoad(client: ClientProcess, server: ServerProcess, periodSeconds: number): Promise<Minute[]> {
  const measured: Minute[] = [];
  await client.offer({ perSecond, periods: minutes, periodSeconds });
  while (measured.length < minutes) {
    forgetPeak(server);
    const { p50, p99 } = await client.nextPeriod(periodSeconds);
    const minute = { p50, p99, peakMb: peakMb(server) };
    measured.push(minute);
    const delays = `p50 ${formatNumber(p50)} ms, p99 ${formatNumber(p99)} ms`;
    say(`  minute ${measured.length}: ${delays}, peak RSS ${formatCount(minute.peakMb)} MB`);
  }
  return measured;
}

async function gatherEvidence(mq: Client, late: CatchUp, minuteMs: number): Promise<Evidence> {
  const { backup } = mq.admin;
  const [status, finalStarts] = await Promise.all([backup.status(), offsetsAt(mq, topic, 'earliest')]);
  await backup.sync();
  const backedUp = (await backup.list()).flatMap(({ topics }) => topics).find(({ name }) => name === topic);
  // Retention continues, so the topic is counted after the backup.
  const [starts, ends] = [await offsetsAt(mq, topic, 'earliest'), await offsetsAt(mq, topic, 'latest')];
  return {
    midwayStarts: late.starts,
    finalStarts,
    backupLagMinutes: status?.backupTimeMs === undefined ? undefined : status.lagMs / minuteMs,
    backedUpRecords: backedUp?.offsetCount ?? 0,
    retainedRecords: ends.reduce((sum, end, partition) => sum + end - (starts[partition] as number), 0),
  };
}

/** The first minute is the warm-up, so the second is the baseline. */
function rowsOf(measured: readonly Minute[], late: CatchUp): Row[] {
  const [second, last] = [measured[1], measured.at(-1)] as [Minute, Minute];
  const compare = (name: string, figure: keyof Minute, unit: string): Row => ({
    title: `${name} of the last minute against the second`,
    unit,
    value: last[figure],
    baseline: second[figure],
  });
  return [
    compare('p50', 'p50', 'ms'),
    compare('p99', 'p99', 'ms'),
    compare('Peak memory', 'peakMb', 'MB'),
    {
      title: 'Time for the late group to catch up',
      unit: 's',
      values: { Measured: late.seconds },
      details: { records: late.records, minutes: measured },
    },
  ];
}
