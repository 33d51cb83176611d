/** Disk faults: full disks and failing writes. */
import * as fs from 'node:fs';
import * as path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { isDomainError } from '@fleetmq/shared';
import { between } from '../fault.ts';
import { fillDisk, freeDisk } from '../small-disk.ts';
import { type BeginFault, chooseOne, chooseSome, hold, namesOf } from './fault.ts';
import type { ChaosFleet, Member } from './fleet.ts';

/** Brokers write with O_DSYNC, so each write is also a sync. */
const calls = 'pwrite64,pwritev,fdatasync,fsync';
/** The range of successful calls per thread before failures start. Four threads write. */
const goodCalls = [20, 150] as const;
const failsWithinMs = 30_000;

/** Fills disks completely, or leaves space for a few batches. */
export const diskFull: BeginFault = ({ fleet, random }) =>
  hold(chooseSome(fleet.membersOf('broker'), random), async (members) => {
    const leaveBytes = random.next() < 0.5 ? 0 : 64 * 1024;
    const folders = members.map(({ id }) => fleet.diskFolder(id));
    for (const folder of folders) fillDisk(folder, leaveBytes);
    return {
      text: `the disks of ${namesOf(members)} are filled up to ${leaveBytes} bytes`,
      lastsMs: between(random, 1_000, 8_000),
      mend: async () => {
        for (const folder of folders) freeDisk(folder);
      },
    };
  });

/**
 * Restarts a broker under strace, which skips its writes and syncs from each thread's Nth call onward and returns EIO.
 * The broker either exits or keeps running without its logs, until it is restarted without strace.
 */
export const failingDisk: BeginFault = ({ fleet, random, findings }) =>
  hold([chooseOne(fleet.membersOf('broker'), random)], async ([member]) => {
    const victim = member as Member;
    const first = Math.floor(between(random, ...goodCalls));
    const traceFile = path.join(fleet.logFolder, `strace-${victim.node}-${Date.now()}.log`);
    victim.mayEnd = true;
    victim.tracing = tracing(traceFile, first);
    const hasFailed = await runUntilItFails(fleet, victim, traceFile);
    victim.tracing = [];
    findings.count(hasFailed ? 'disks that failed' : 'disks that should have failed and were not written to');
    return {
      text: `writes on ${victim.name} fail from call ${first} of a thread onward`,
      lastsMs: between(random, 1_000, 6_000),
      mend: async () => {
        await fleet.start(victim);
        victim.mayEnd = false;
      },
    };
  });

/** With -D, signals still reach the service itself. io_uring is disabled because it would bypass these calls. */
function tracing(traceFile: string, first: number): readonly string[] {
  const inject = [
    '-e',
    `trace=${calls}`,
    '-e',
    'status=failed',
    '-e',
    'signal=none',
    '-e',
    `inject=${calls}:error=EIO:when=${first}+`,
  ];
  return ['env', 'UV_USE_IO_URING=0', 'strace', '-D', '-f', '-qq', '--seccomp-bpf', '-o', traceFile, ...inject];
}

/** Returns false if no call failed before the deadline. */
async function runUntilItFails(fleet: ChaosFleet, member: Member, traceFile: string): Promise<boolean> {
  const deadlineMs = performance.now() + failsWithinMs;
  try {
    await fleet.start(member);
  } catch (error) {
    if (!isDomainError(error)) throw error; // A disk failure during startup may make the broker exit.
  }
  const hasFailed = (): boolean => fs.existsSync(traceFile) && fs.statSync(traceFile).size > 0;
  while (!hasFailed() && performance.now() < deadlineMs) await delay(50);
  return hasFailed();
}
