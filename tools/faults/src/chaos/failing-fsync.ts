/**
 * Simulates a failing disk by restarting a controller under strace, which skips every fsync and fdatasync after a
 * thread's Nth and returns EIO. The controller must exit after the first failure. Once restarted without strace, it
 * must rejoin normally.
 */
import * as fs from 'node:fs';
import * as path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { isDomainError } from '@fleetmq/shared';
import { hangMs } from '../hang-limit.ts';
import type { Cluster, Seat } from './cluster.ts';
import { between, type Fault, type FaultContext } from './fault.ts';

export async function failFsync({ cluster, findings, random }: FaultContext, seat: Seat): Promise<Fault> {
  // The count applies to each of the four threads that sync. Startup takes about 30 syncs in total.
  const first = Math.floor(between(random, 12, 40));
  const traceFile = path.join(cluster.logFolder, `strace-${seat.id}-${Date.now()}.log`);
  seat.mayEnd = true;
  seat.tracing = tracing(traceFile, first);
  const endedMs = await runUntilItEnds(cluster, seat);
  seat.tracing = undefined;
  const failedMs = firstFailureMs(traceFile);
  if (failedMs === undefined) {
    if (endedMs === undefined) findings.count('controllers that synced too little for an fsync to fail');
    else findings.add(`controller ${seat.id} exited under strace before any fsync failed; see its log`);
  } else if (endedMs === undefined) {
    findings.add(`controller ${seat.id} kept running after its fsync failed`);
  } else {
    findings.count(`controllers that ended within ${Math.ceil((endedMs - failedMs) / 500) / 2} s after a failed fsync`);
  }
  return {
    text: `fsync on controller ${seat.id} failed from call ${first} of a thread onward`,
    victims: [seat],
    endsLeadership: false,
    lastsMs: 0,
    mend: async () => {
      await cluster.start(seat);
      seat.mayEnd = false;
    },
  };
}

/** With -D, signals still reach the service itself. io_uring is disabled because it would bypass these calls. */
function tracing(traceFile: string, first: number): readonly string[] {
  const calls = 'fdatasync,fsync';
  const inject = ['-e', `trace=${calls}`, '-e', `inject=${calls}:error=EIO:when=${first}+`];
  return ['env', 'UV_USE_IO_URING=0', 'strace', '-D', '-f', '-qq', '-ttt', '--seccomp-bpf', '-o', traceFile, ...inject];
}

/** Returns when the process exited, or undefined if it kept running. A failed start counts as an exit. */
async function runUntilItEnds(cluster: Cluster, seat: Seat): Promise<number | undefined> {
  try {
    await cluster.start(seat);
  } catch (error) {
    if (!isDomainError(error)) throw error;
    return performance.now();
  }
  const deadline = delay(hangMs, undefined, { ref: false });
  const end = cluster.process(seat).ended.then(() => performance.now());
  return Promise.race([end, deadline]);
}

/** Returns the time of the first injected failure, on the `performance.now()` clock. */
function firstFailureMs(traceFile: string): number | undefined {
  const failed = /(\d+\.\d+) [^\n]*EIO[^\n]*INJECTED/.exec(fs.readFileSync(traceFile, 'utf8'));
  return failed === null ? undefined : Number(failed[1]) * 1_000 - performance.timeOrigin;
}
