/** Waits for a reassignment and shows its progress. */
import type { Admin } from '@fleetmq/client';
import type { ReassignmentProgress } from '@fleetmq/gen/controller/admin';
import { Cancelled, Unhealthy } from '../failure.ts';
import { type QuietOption, say } from '../output/notices.ts';
import { type Progress, startProgress } from '../output/progress.ts';
import { countOf, formatBytes } from '../output/words.ts';
import type { Terminal } from '../terminal.ts';
import { limitWait, type Wait, type WaitOptions } from '../wait-limit.ts';

/** Bytes per second from each broker. At this rate, producers barely notice a reassignment. */
export const throttleDefault: number = 16 * 1024 * 1024;

/**
 * Returns the reassignment's final progress, and calls `onStep` for each change before that.
 * @throws Cancelled on Ctrl-C, which ends the wait but not the reassignment. So does `--stall-timeout`.
 */
export function follow(
  terminal: Terminal,
  options: WaitOptions,
  admin: Admin,
  id: string,
  onStep?: (now: ReassignmentProgress) => Promise<unknown>,
): Promise<ReassignmentProgress> {
  return limitWait(terminal, options, (wait) => showProgress(wait, options, admin, id, onStep));
}

async function showProgress(
  { terminal, noteProgress }: Wait,
  options: QuietOption,
  admin: Admin,
  id: string,
  onStep?: (now: ReassignmentProgress) => Promise<unknown>,
): Promise<ReassignmentProgress> {
  let bar: Progress | undefined;
  let last!: ReassignmentProgress;
  try {
    for await (last of admin.reassignments.watch(id, { signal: terminal.interrupted })) {
      noteProgress(`${last.donePartitions} ${last.copiedBytes}`);
      bar ??= await startProgress(terminal, options, last.totalPartitions);
      bar.update(shareOf(last), describeProgress(last));
      await onStep?.(last);
    }
  } catch (error) {
    if (!terminal.interrupted.aborted) throw error;
    const advice = `fleetmq partition attach ${id}, or fleetmq partition cancel ${id}`;
    throw new Cancelled('stopped waiting, but the reassignment continues', advice);
  } finally {
    bar?.stop();
  }
  const cancelled = last.cancelledPartitions > 0 ? `, ${last.cancelledPartitions} cancelled` : '';
  await say(terminal, options, `${countOf(last.donePartitions, 'partition')} moved${cancelled}`);
  return last;
}

export function assertMoved({ cancelledPartitions, totalPartitions }: ReassignmentProgress): void {
  if (cancelledPartitions === 0) return;
  const message = `the reassignment was cancelled for ${cancelledPartitions} of ${countOf(totalPartitions, 'partition')}`;
  throw new Unhealthy(message, 'fleetmq partition moves');
}

/** Progress in units of partitions. It goes by bytes once they are known, because one partition may hold most of them. */
function shareOf({
  donePartitions,
  cancelledPartitions,
  totalPartitions,
  copiedBytes,
  totalBytes,
}: ReassignmentProgress): number {
  const ended = donePartitions + cancelledPartitions;
  return totalBytes === 0n ? ended : Math.max(ended, (Number(copiedBytes) / Number(totalBytes)) * totalPartitions);
}

function describeProgress({ donePartitions, totalPartitions, copiedBytes, totalBytes }: ReassignmentProgress): string {
  const bytes = totalBytes === 0n ? '' : `, ${formatBytes(copiedBytes)} of ${formatBytes(totalBytes)}`;
  return `${donePartitions} of ${totalPartitions} moved${bytes}`;
}
