/**
 * What every real process adds to its node's conditions: their metric, its clock, and the capacities that only the system
 * knows. A measurement that fails or hangs is itself a condition, and its last result stays in place.
 */
import { access, constants, statfs } from 'node:fs/promises';
import {
  ClockWatch,
  type Conditions,
  DomainError,
  type Finding,
  type Logger,
  type Shortage,
  SupervisedTask,
  shortageFinding,
  shortages,
  type Usage,
  usageFindings,
  warningShare,
} from '@fleetmq/shared';
import { LinkedPath } from '../disk/linked-path.ts';
import { memoryLimit } from '../host/host-memory.ts';
import { fileUsage, heapUsage, mapUsage, memoryUsage, taskUsage } from '../host/host-usage.ts';
import { noteShortage, recentShortages, watchConnections } from '../host/shortage-log.ts';
import { readSystemFile } from '../host/system-files.ts';
import type { MetricsRegistry } from '../ops/metrics.ts';
import { nodeClock, nodeTimers } from '../ports/node-clock.ts';
import type { RunRecord } from './run-record.ts';

interface ProcessOptions {
  readonly metrics: MetricsRegistry;
  readonly logger: Logger;
  /** Absent for a node without a directory on a real disk. */
  readonly dataPath?: string | undefined;
  readonly run?: RunRecord | undefined;
}

interface Reading {
  readonly usage: readonly Usage[];
  readonly findings?: readonly Finding[];
}

const seriesMax = 1_000;
const checkMs = 5_000;
/** A process has hundreds of maps, and gains them slowly. */
const mapsCheckMs = 60_000;
const stallMs = 15_000;
/** With none of these left, the next use fails. The others make room, or end the process. */
const countable: readonly Shortage[] = [shortages.openFiles, shortages.systemFiles, shortages.inodes, shortages.tasks];

/** Disposing of the result stops the measurements. */
export function observeProcess(conditions: Conditions, { metrics, logger, dataPath, run }: ProcessOptions): Disposable {
  addConditionsMetric(conditions, metrics);
  const stack = new DisposableStack();
  // A hung file system must not delay the shutdown, so nothing waits for a measurement.
  const { signal } = stack.adopt(new AbortController(), (stopping) => stopping.abort());
  const readings = new Map<string, Reading>();
  const measure = (what: string, delayMs: number, read: () => Reading | Promise<Reading>): void => {
    const options = { name: `measuring ${what}`, clock: nodeClock, logger, conditions, signal, stallMs };
    const task = new SupervisedTask({ ...options, backoff: { baseMs: checkMs, maxMs: checkMs } }, async () => {
      try {
        readings.set(what, await read());
      } catch (cause) {
        // Reading a file takes a descriptor, so this failure is the measurement that none is left.
        if (noteShortage(cause) !== undefined) return;
        throw new DomainError('NOT_AVAILABLE', (cause as Error).message, { cause });
      }
    });
    task.start({ timers: nodeTimers, delayMs }).tick();
  };
  if (dataPath !== undefined) {
    const directory = new LinkedPath(dataPath);
    measure('disk usage', checkMs, async () => readDisk(conditions, await directory.locate()));
  }
  measure('open files', checkMs, () => ({ usage: fileUsage(readSystemFile) }));
  measure('processes', checkMs, () => ({ usage: taskUsage(readSystemFile) }));
  measure('memory', checkMs, () => ({ usage: [...heapUsage(), ...memoryUsage(readSystemFile, memoryLimit())] }));
  measure('memory maps', mapsCheckMs, () => ({ usage: mapUsage(readSystemFile) }));
  stack.use(watchConnections());
  stack.defer(conditions.watch(() => hostFindings(conditions, [...readings.values()], dataPath !== undefined)));
  const clock = run?.clock ?? new ClockWatch(nodeClock);
  stack.defer(conditions.watch(() => [...clock.findings(conditions.node), ...(run?.findings(conditions.node) ?? [])]));
  return stack;
}

function addConditionsMetric(conditions: Conditions, metrics: MetricsRegistry): void {
  const help = `The conditions that this node reports. It has at most ${seriesMax} series, errors first.`;
  const labels = ['code', 'severity', 'subject', 'setting'] as const;
  metrics.sampled({ name: 'fleetmq_conditions', help, labels, seriesMax }, () => {
    const rows = conditions.list().map((condition) => labels.map((label) => condition[label]));
    const series = [...Map.groupBy(rows, (row) => JSON.stringify(row)).values()].slice(0, seriesMax);
    return series.map((same) => ({ labels: same[0] ?? [], value: same.length }));
  });
}

function hostFindings({ node }: Conditions, readings: readonly Reading[], hasDisk: boolean): Finding[] {
  const usage = readings.flatMap((reading) => reading.usage);
  const usedUp = usage.filter(({ shortage, used, max }) => countable.includes(shortage) && max > 0 && used >= max);
  const reached = [...recentShortages(), ...usedUp.map(({ shortage }) => shortage)];
  const isOwn = ({ isOfFileSystem }: Shortage): boolean => hasDisk || !isOfFileSystem;
  return [
    ...reached.filter(isOwn).map((shortage) => shortageFinding(node, shortage)),
    ...usage.filter(({ shortage }) => isOwn(shortage)).flatMap((each) => usageFindings(node, each)),
    ...readings.flatMap(({ findings = [] }) => findings),
  ];
}

async function readDisk({ node }: Conditions, path: string): Promise<Reading> {
  const { blocks, bfree, bavail, files, ffree } = await statfs(path);
  // This finds a read-only file system before a write does.
  await access(path, constants.W_OK).catch(noteShortage);
  // A file system without a fixed number of inodes reports 0 of them, or none free when it has no bytes free.
  const usage = bavail > 0 ? [{ shortage: shortages.inodes, used: files - ffree, max: files }] : [];
  // Like `df`, this leaves out the blocks that are reserved for root.
  const share = (blocks - bfree) / (blocks - bfree + bavail);
  const message = `the disk of ${node} is ${Math.floor(share * 100)}% full`;
  return { usage, findings: share >= warningShare ? [{ code: 'DISK_LOW', message }] : [] };
}
