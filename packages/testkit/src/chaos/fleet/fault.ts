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

/** A fault that is going on. */
export interface FleetFault {
  /** Whom it hits, and how. */
  readonly text: string;
  /** How long it shall last. */
  readonly lastsMs: number;
  /** Resolves when every process that it hit is ready again. */
  mend(): Promise<void>;
}

/** Undefined: it is not possible now. */
export type BeginFault = (context: FleetFaultContext) => Promise<FleetFault | undefined>;

export function chooseOne<Value>(values: readonly Value[], random: Random): Value | undefined {
  return values[Math.floor(random.next() * values.length)];
}

/** One, several or all, each number as likely as another. */
export function chooseSome<Value>(values: readonly Value[], random: Random): readonly Value[] {
  const left = [...values];
  const count = Math.floor(random.next() * left.length) + 1;
  return Array.from({ length: count }, () => left.splice(Math.floor(random.next() * left.length), 1)[0] as Value);
}

/** Of every ten seven are brokers, two controllers. */
export function anyMember({ fleet, random }: FleetFaultContext): Member | undefined {
  const share = random.next();
  const role: FleetRole = share < 0.7 ? 'broker' : share < 0.9 ? 'controller' : 'gateway';
  return chooseOne(fleet.membersOf(role), random);
}

export function namesOf(members: readonly Member[]): string {
  return members.map(({ name }) => name).join(', ');
}

/** Holds the members while the fault lasts; undefined when another fault does, or when there are none. */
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
