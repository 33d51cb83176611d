/** Process faults (kill, pause and graceful stop) and clock jumps. */
import { setTimeout as delay } from 'node:timers/promises';
import { between } from '../fault.ts';
import {
  anyMember,
  type BeginFault,
  chooseOne,
  chooseSome,
  type FleetFault,
  type FleetFaultContext,
  hold,
  namesOf,
} from './fault.ts';
import type { ChaosFleet, Member } from './fleet.ts';

const hour = 3_600;
const clockJumps = [hour, -hour, 30 * 24 * hour, -24 * hour];
/** Long enough for libfaketime to notice a change. */
const strobeEveryMs = 1_500;

export const kill: BeginFault = (context) => hold([anyMember(context)], (members) => killThese(context, members));

/** Kills one, two or all brokers simultaneously. */
export const killBrokers: BeginFault = (context) => {
  const { fleet, random } = context;
  return hold(chooseSome(fleet.membersOf('broker'), random), (members) => killThese(context, members));
};

async function killThese({ fleet, random }: FleetFaultContext, members: readonly Member[]): Promise<FleetFault> {
  await Promise.all(members.map((member) => fleet.kill(member)));
  return {
    text: `SIGKILL of ${namesOf(members)}`,
    lastsMs: between(random, 0, 6_000),
    mend: () => startAll(fleet, members),
  };
}

/** Pauses a process for up to ten seconds, which is far longer than a broker's session timeout. */
export const pause: BeginFault = (context) =>
  hold([anyMember(context)], async (members) => {
    const { fleet, random } = context;
    for (const member of members) fleet.signal(member, 'SIGSTOP');
    return {
      text: `SIGSTOP of ${namesOf(members)}`,
      lastsMs: between(random, 500, 10_000),
      mend: async () => {
        for (const member of members) fleet.signal(member, 'SIGCONT');
      },
    };
  });

export const restart: BeginFault = (context) =>
  hold([anyMember(context)], async (members) => {
    const { fleet, random } = context;
    await Promise.all(members.map((member) => fleet.stop(member)));
    return {
      text: `clean stop of ${namesOf(members)}`,
      lastsMs: between(random, 0, 4_000),
      mend: () => startAll(fleet, members),
    };
  });

/** Restarts every process in turn, waiting only for each to become ready. */
export const rollingRestart: BeginFault = ({ fleet }) =>
  hold(fleet.members, async (members) => {
    for (const member of members) await fleet.start(member);
    return { text: 'every process was restarted, one after the other', lastsMs: 0, mend: async () => undefined };
  });

/** Moves the clocks of one or more processes, either once or back and forth. */
export const clockJump: BeginFault = async ({ fleet, random }) => {
  const members =
    random.next() < 0.5 ? chooseSome(fleet.members, random) : chooseSome(fleet.membersOf('broker'), random);
  const seconds = chooseOne(clockJumps, random) as number;
  const isStrobing = random.next() < 0.3;
  const set = (ahead: number): void => {
    for (const { clock } of members) clock.set(ahead);
  };
  set(seconds);
  const ending = new AbortController();
  const strobing = isStrobing ? strobe(set, seconds, ending.signal) : undefined;
  return {
    text: `the clocks of ${namesOf(members)} jump by ${seconds} s${isStrobing ? ', back and forth' : ''}`,
    lastsMs: between(random, 3_000, 10_000),
    mend: async () => {
      ending.abort();
      await strobing;
      set(0);
    },
  };
};

async function strobe(set: (ahead: number) => void, seconds: number, signal: AbortSignal): Promise<void> {
  for (let ahead = 0; !signal.aborted; ahead = seconds - ahead) {
    await delay(strobeEveryMs, undefined, { signal }).catch(() => undefined);
    set(ahead);
  }
}

async function startAll(fleet: ChaosFleet, members: readonly Member[]): Promise<void> {
  await Promise.all(members.map((member) => fleet.start(member)));
}
