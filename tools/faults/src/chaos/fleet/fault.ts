/** The interface of a whole-cluster fault, and the context that it runs in. */
import type { Random } from '@fleetmq/shared';
import type { FleetRole } from '@fleetmq/shared/runtime/fleet';
import type { Findings } from '../findings.ts';
import type { ChaosFleet, Member } from './fleet.ts';

export interface FleetFaultContext {
  readonly fleet: ChaosFleet;
  readonly findings: Findings;
  readonly random: Random;
}

/** An active fault. */
export interface FleetFault {
  /** Describes the fault and its targets. */
  readonly text: string;
  /** The planned duration. */
  readonly lastsMs: number;
  /** Resolves when every process that it hit is ready again. */
  mend(): Promise<void>;
}

/** Starts a fault. Returns undefined if the fault is currently impossible. */
export type BeginFault = (context: FleetFaultContext) => Promise<FleetFault | undefined>;

export function chooseOne<Value>(values: readonly Value[], random: Random): Value | undefined {
  return values[Math.floor(random.next() * values.length)];
}

/** Picks a random non-empty subset. Every size is equally likely. */
export function chooseSome<Value>(values: readonly Value[], random: Random): readonly Value[] {
  const left = [...values];
  const count = Math.floor(random.next() * left.length) + 1;
  return Array.from({ length: count }, () => left.splice(Math.floor(random.next() * left.length), 1)[0] as Value);
}

/** Picks a broker (70%), a controller (20%) or the gateway (10%). */
export function anyMember({ fleet, random }: FleetFaultContext): Member | undefined {
  const share = random.next();
  const role: FleetRole = share < 0.7 ? 'broker' : share < 0.9 ? 'controller' : 'gateway';
  return chooseOne(fleet.membersOf(role), random);
}

export function namesOf(members: readonly Member[]): string {
  return members.map(({ name }) => name).join(', ');
}

/** Holds the members while the fault lasts. Returns undefined if there are none, or if another fault holds one. */
export async function hold(
  members: readonly (Member | undefined)[],
  begin: (members: readonly Member[]) => Promise<FleetFault>,
): Promise<FleetFault | undefined> {
  const all = members.filter((member) => member !== undefined);
  if (all.length === 0 || all.some(({ isHeld }) => isHeld)) return undefined;
  for (const member of all) member.isHeld = true;
  const fault = await begin(all);
  return {
    ...fault,
    mend: async () => {
      await fault.mend();
      for (const member of all) member.isHeld = false;
    },
  };
}
