/** One whole-cluster chaos run: a trial in which each round injects one fault, or two that overlap. */
import { setTimeout as delay } from 'node:timers/promises';
import { isDomainError, type Random } from '@fleetmq/shared';
import { streamsOf } from '../../random.ts';
import type { TrialSummary } from '../../trial/judge.ts';
import { runTrial, type StrikeContext, type TrialOptions } from '../../trial/trial.ts';
import { chooseOne, type FleetFault } from './fault.ts';
import { beginnings, type FleetFaultKind, fleetFaultKinds } from './faults.ts';
import { ChaosFleet } from './fleet.ts';

export interface FleetChaosOptions extends TrialOptions {
  /** No round starts after this time. Ignored if `faults` is set. */
  readonly minutes: number;
  /** Runs these faults, one per round, instead of random ones. */
  readonly faults?: readonly FleetFaultKind[];
}

const doubleShare = 0.5;
const secondAfterMaxMs = 4_000;
/** A broker stores only a fraction of this per minute of load. */
const diskMiBPerMinute = 16;
const diskMiBLeast = 128;

export async function runFleetChaos(options: FleetChaosOptions): Promise<TrialSummary> {
  const { seed, faults, minutes } = options;
  const random = streamsOf(seed)('faults');
  const diskMiB = Math.ceil(diskMiBLeast + minutes * diskMiBPerMinute);
  const deadlineMs = performance.now() + minutes * 60_000;
  return await runTrial(
    {
      hasNext: (number) => (faults === undefined ? performance.now() < deadlineMs : number <= faults.length),
      excusedFailures: ['STORAGE_FAILED', 'DISK_FULL'],
      startFleet: (slot, findings) => {
        const onUnexpectedEnd = (text: string): void => findings.add(text);
        return ChaosFleet.start({ slot, diskMiB, onUnexpectedEnd });
      },
      strike: (context, number) => {
        const kind = faults?.[number - 1];
        return kind === undefined ? strikeByChance(context, random) : strike(context, random, [kind]);
      },
    },
    options,
  );
}

function strikeByChance(context: StrikeContext<ChaosFleet>, random: Random): Promise<string> {
  const first = chooseOne(fleetFaultKinds, random) as FleetFaultKind;
  const second = chooseOne(fleetFaultKinds, random) as FleetFaultKind;
  return strike(context, random, random.next() < doubleShare ? [first, second] : [first]);
}

/** Resolves when all faults are healed. */
async function strike(
  context: StrikeContext<ChaosFleet>,
  random: Random,
  kinds: readonly FleetFaultKind[],
): Promise<string> {
  const texts: string[] = [];
  const going: Promise<void>[] = [];
  for (const kind of kinds) {
    if (going.length > 0) await delay(random.next() * secondAfterMaxMs);
    const fault = await beginnings[kind]({ ...context, random });
    // Skip a fault that cannot run concurrently with the first.
    if (fault === undefined) continue;
    context.noteFault(kind);
    texts.push(fault.text);
    going.push(mendLater(fault, context));
  }
  await Promise.all(going);
  return texts.length === 0 ? 'nothing' : texts.join(', and meanwhile ');
}

/** A process that does not come back is a finding. */
async function mendLater(fault: FleetFault, { findings }: StrikeContext<ChaosFleet>): Promise<void> {
  await delay(fault.lastsMs);
  try {
    await fault.mend();
  } catch (error) {
    if (!isDomainError(error)) throw error;
    findings.add(`the cluster did not recover from this fault: ${fault.text}: ${error.message}`);
  }
}
