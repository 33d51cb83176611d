/** The faults that are injected into group members. */
import type { Random } from '@fleetmq/shared';
import { between } from '../fault.ts';
import type { GroupMembers, RunningMember } from './members.ts';

export const memberFaultKinds = ['leave', 'kill', 'pause', 'join'] as const;
export type MemberFaultKind = (typeof memberFaultKinds)[number];

export interface MemberFaultContext {
  readonly members: GroupMembers;
  readonly random: Random;
  /** The target number of members. */
  readonly count: number;
  readonly sessionMs: number;
}

/** The maximum number of members above the target. Surplus members are not replaced when they leave. */
const surplusMax = 3;

/** Resolves with a description of the fault once it is over. */
export async function strikeMembers(kind: MemberFaultKind, context: MemberFaultContext): Promise<string> {
  const { members, random, count, sessionMs } = context;
  const victim = kind === 'join' ? undefined : hold(members, random);
  if (victim === undefined) {
    if (members.running.length >= count + surplusMax) return await strikeMembers('leave', context);
    return `${members.start().name} joins`;
  }
  const { name } = victim;
  if (kind === 'pause') {
    const lastsMs = between(random, 500, 1.5 * sessionMs);
    const goOn = members.pause(victim);
    await wait(lastsMs);
    goOn();
    victim.isHeld = false;
    return `SIGSTOP of ${name} for ${lastsMs.toFixed(0)} ms`;
  }
  await (kind === 'kill' ? members.kill(victim) : members.leave(victim));
  if (members.running.length >= count) return `${kind} of ${name}`;
  await wait(between(random, 0, 5_000));
  return `${kind} of ${name}, then ${members.start().name} joins`;
}

function hold(members: GroupMembers, random: Random): RunningMember | undefined {
  const free = members.running.filter(({ isHeld }) => !isHeld);
  const victim = free[Math.floor(random.next() * free.length)];
  if (victim !== undefined) victim.isHeld = true;
  return victim;
}

function wait(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
