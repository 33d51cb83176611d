/** `fleetmq cluster rebalance`: shows a plan, asks, carries it out and reports the result. */
import { isDeepStrictEqual } from 'node:util';
import type { Admin } from '@fleetmq/client';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { Unhealthy } from '../failure.ts';
import { say } from '../output/notices.ts';
import { printOne } from '../output/print.ts';
import { startProgress } from '../output/progress.ts';
import { countOf, formatBytes } from '../output/words.ts';
import { Executor } from '../rebalance/executor.ts';
import { readLayout } from '../rebalance/layout.ts';
import { addedBy, type Move, planRebalance } from '../rebalance/plan.ts';
import { brokerTable, compareBrokers, describeSkipped, type SkippedPartition } from '../rebalance/report.ts';
import { ifAvailable, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { throttleDefault } from './reassignment.ts';

interface RebalanceOptions extends DestructiveOptions {
  readonly batchSize: number;
  /** Bytes per second from each broker, or 0 for no limit. */
  readonly throttle?: number;
  readonly stallTimeout: number;
}

export async function rebalanceCluster(terminal: Terminal, options: RebalanceOptions): Promise<void> {
  requireConfirmable(terminal, options, 'move replicas and leaders between brokers');
  await withClient(terminal, options, ({ admin }) => rebalance(terminal, options, admin));
}

async function rebalance(terminal: Terminal, options: RebalanceOptions, admin: Admin): Promise<void> {
  const { output, dryRun = false, throttle = throttleDefault } = options;
  const moving = (await admin.reassignments.list()).reassignments.length;
  const before = await readLayout(terminal, admin);
  const { moves, leaderChanges, after: planned } = planRebalance(before);
  const skipped = before.partitions.flatMap(({ topic, partition, skipped: reason }): SkippedPartition[] =>
    reason === undefined ? [] : [{ topic, partition, reason }],
  );
  const plain = {
    brokers: compareBrokers({ before, after: planned }),
    replicaMoves: moves.flatMap(addedBy).length,
    bytesToCopy: await bytesToCopy(options, admin, moves),
    leaderChanges,
    moves: moves.map(({ topic, partition, replicas, target }) => ({
      topic,
      partition,
      sourceReplicas: replicas,
      targetReplicas: target,
    })),
    skipped,
  };
  if (output === 'table')
    await printOne(terminal, output, plain, () => [brokerTable(plain.brokers), ...describeSkipped(skipped)]);
  if (moves.length + leaderChanges + moving === 0) {
    const balanced = skipped.length === 0;
    await printOne(terminal, output, { ...plain, ...(dryRun ? { dryRun } : { balanced }) }, () => [
      balanced ? 'nothing has to move' : 'nothing else has to move',
    ]);
    if (!dryRun) assertNoneSkipped(skipped);
    return;
  }
  const wait = moving === 0 ? '' : `wait for the reassignment of ${countOf(moving, 'partition')}, then `;
  const size = plain.bytesToCopy ? ` (${formatBytes(plain.bytesToCopy)})` : '';
  const action = `${wait}move ${countOf(plain.replicaMoves, 'replica')}${size} and change ${countOf(leaderChanges, 'leader')}`;
  if (!(await confirm(terminal, options, { action, plain }))) return;

  const progress = await startProgress(terminal, options, moves.length || undefined);
  const executor = new Executor({ ...options, terminal, admin, progress, throttle });
  const { after, failed } = await executor.run(moves).finally(() => progress.stop());
  for (const { topic, partition } of failed) skipped.push({ topic, partition, reason: 'changed' });
  const rest = planRebalance(after);
  const balanced = rest.moves.length + rest.leaderChanges + skipped.length === 0;
  const brokers = compareBrokers({ before, after });
  await printOne(terminal, output, { ...plain, brokers, balanced }, () => [
    ...(isDeepStrictEqual(brokers, plain.brokers) ? [] : ['the result differs from the plan:', brokerTable(brokers)]),
    ...(balanced ? ['the cluster is balanced'] : []),
  ]);
  assertNoneSkipped(skipped);
  if (!balanced)
    await say(terminal, options, 'the plan is done, but the cluster has changed meanwhile: run the command again');
}

/** Returns undefined if a leader does not report its size in time. */
async function bytesToCopy(
  options: RebalanceOptions,
  admin: Admin,
  moves: readonly Move[],
): Promise<number | undefined> {
  const copying = moves.filter((move) => addedBy(move).length > 0);
  if (copying.length === 0) return 0;
  const partitions = copying.map(({ topic, partition }) => ({ topic, partition }));
  const sizes = await ifAvailable(options, (bounds) =>
    admin.listOffsets(partitions, 'latest', { ...bounds, sizes: true }),
  );
  return sizes?.reduce((sum, { sizeBytes = 0 }, index) => sum + sizeBytes * addedBy(copying[index] as Move).length, 0);
}

function assertNoneSkipped(skipped: readonly SkippedPartition[]): void {
  if (skipped.length === 0) return;
  throw new Unhealthy(
    describeSkipped(skipped).join('; '),
    'fix what fleetmq cluster health --nodes reports, then rebalance again',
  );
}
