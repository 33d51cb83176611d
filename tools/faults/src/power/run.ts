/** One power-loss run: a trial in which each round cuts the power to some brokers. */
import { setTimeout as delay } from 'node:timers/promises';
import { isDomainError } from '@fleetmq/shared';
import { streamsOf } from '../random.ts';
import type { TrialSummary } from '../trial/judge.ts';
import { runTrial, type StrikeContext, type TrialOptions } from '../trial/trial.ts';
import { brokerIds, PowerFleet } from './fleet.ts';
import { type CutKind, describeCut, drawRound, kindOf, type Round } from './rounds.ts';

export interface PowerOptions extends TrialOptions {
  readonly rounds: number;
  /** The kind of the single cut in each of the first rounds. The remaining rounds are random. */
  readonly kinds?: readonly CutKind[];
}

const startsOftenRounds = 5;
const namesOfKinds: Readonly<Record<CutKind, string>> = {
  one: 'one broker loses its power',
  two: 'two brokers lose their power',
  all: 'all brokers lose their power',
};

export async function runPower(options: PowerOptions): Promise<TrialSummary> {
  const random = streamsOf(options.seed)('rounds');
  const { rounds, kinds = [] } = options;
  return await runTrial(
    {
      hasNext: (number) => number <= rounds,
      // A broker is stopped before its disk fails, and its synced data stays intact, so no log may fail.
      excusedFailures: [],
      startFleet: (slot, findings) => {
        const onUnexpectedEnd = (text: string): void => findings.add(text);
        return PowerFleet.start({ slot, onUnexpectedEnd, startsOften: rounds >= startsOftenRounds });
      },
      strike: async (context, number) => {
        const round = drawRound(brokerIds, random, kinds[number - 1]);
        noteKinds(context, round);
        await strike(context, round, `in round ${number}`);
        return round.blows.map(describeCut).join(round.isOverlapping ? ', and meanwhile ' : ', and then ');
      },
    },
    options,
  );
}

function noteKinds({ noteFault }: StrikeContext<PowerFleet>, { blows, isOverlapping }: Round): void {
  for (const blow of blows) {
    noteFault(namesOfKinds[kindOf(blow)]);
    if (blow.isSilent) noteFault('in silence');
  }
  if (blows.length > 1) noteFault(`again, before all were ${isOverlapping ? 'back' : 'in sync'}`);
}

/** Resolves when all brokers are ready again. */
async function strike(context: StrikeContext<PowerFleet>, { blows, isOverlapping }: Round, where: string) {
  let returning: Promise<unknown> = Promise.resolve();
  for (const blow of blows) {
    if (!isOverlapping) await returning;
    await delay(blow.afterMs);
    await context.fleet.cut(blow);
    const back = blow.victims.map((id, position) => restoreLater(context, id, blow.outagesMs[position] ?? 0, where));
    returning = Promise.all([returning, ...back]);
  }
  await returning;
}

/** A broker that does not come back is a finding. */
async function restoreLater(
  { fleet, findings }: StrikeContext<PowerFleet>,
  id: number,
  outageMs: number,
  where: string,
): Promise<void> {
  await delay(outageMs);
  await fleet.supply(id);
  try {
    await fleet.startBroker(id);
  } catch (error) {
    if (!isDomainError(error)) throw error;
    findings.add(`${where}: broker ${id} did not restart: ${error.message}`);
  }
}
