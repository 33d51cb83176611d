/** What every real process adds to its node's conditions: their metric, and the capacities that only the system knows. */
import { statfs } from 'node:fs/promises';
import { type Conditions, type Finding, nearCapacity, warningShare } from '@fleetmq/shared/internal';
import { countOpenFiles, openFilesLimit } from '../disk/open-files.ts';
import type { MetricsRegistry } from '../ops/metrics.ts';

const seriesMax = 1_000;
const diskCheckMs = 5_000;
/** Listing 20,000 descriptors takes a while. */
const filesCheckMs = 30_000;

/** `dataPath` is absent for a node without a directory on a real disk. Disposing of the result stops the measurements. */
export function observeProcess(conditions: Conditions, metrics: MetricsRegistry, dataPath?: string): Disposable {
  const help = 'The conditions that this node reports.';
  const labels = ['code', 'severity', 'subject', 'setting'] as const;
  metrics.sampled({ name: 'fleetmq_conditions', help, labels, seriesMax }, () => {
    const rows = conditions.list().map((condition) => labels.map((label) => condition[label]));
    const series = [...Map.groupBy(rows, (row) => JSON.stringify(row)).values()].slice(0, seriesMax);
    return series.map((same) => ({ labels: same[0] ?? [], value: same.length }));
  });
  const stack = new DisposableStack();
  const measure = (periodMs: number, read: () => Promise<readonly Finding[]>): void => {
    let findings: readonly Finding[] = [];
    let reading: Promise<unknown> | undefined;
    const update = (): void => {
      // A measurement that fails or hangs leaves the last one in place.
      reading ??= read()
        .then((found) => (findings = found))
        .catch(() => undefined)
        .finally(() => (reading = undefined));
    };
    update();
    stack.adopt(setInterval(update, periodMs).unref(), clearInterval);
    stack.defer(conditions.watch(() => findings));
  };
  if (dataPath !== undefined) measure(diskCheckMs, () => diskFindings(conditions, dataPath));
  measure(filesCheckMs, async () => {
    const [used, max = Number.POSITIVE_INFINITY] = [await countOpenFiles(), await openFilesLimit()];
    return nearCapacity(conditions.node, { used, max, what: 'open files', setting: 'LimitNOFILE' });
  });
  return stack;
}

async function diskFindings({ node }: Conditions, path: string): Promise<Finding[]> {
  const { blocks, bfree, bavail } = await statfs(path);
  // Like `df`, this leaves out the blocks that are reserved for root.
  const share = (blocks - bfree) / (blocks - bfree + bavail);
  if (!(share >= warningShare)) return [];
  return [{ code: 'DISK_LOW', message: `the disk of ${node} is ${Math.floor(share * 100)}% full` }];
}
