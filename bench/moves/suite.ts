/**
 * The `moves` suite measures how follower catch-up, reassignments and a rolling restart affect clients. Each part has
 * its own cluster, with quiet phases before and after, so that parts can be measured at different times.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { PartOptions } from '../parts/part.ts';
import type { PartResult } from '../parts/report.ts';
import type { PartSuite } from '../parts/suite.ts';
import { MovingFleet } from './fleet.ts';
import { type Phase, type PhaseFigures, phaseTable, quiet, runPhase } from './phase.ts';

const mebibyte = 1 << 20;
const stockBytes = 96 * mebibyte;
/** Reassignments use more data, so that copying the replicas takes longer than creating them. */
const movedBytes = 384 * mebibyte;
const throttle = 16 * mebibyte;
const throttled = `Throttled: ${throttle / mebibyte} MiB/s from each broker.`;
const quietMs = 4_000;

export const movesSuite: PartSuite = {
  name: 'moves',
  parts: {
    'catch-up': (options) =>
      measure(options, {
        title: 'A follower comes back with an empty disk',
        note: `From the start of its process until all of its replicas are in sync. ${throttled}`,
        phasesOf: (fleet) => [catchUp(fleet, 'catches up', 0), catchUp(fleet, 'catches up, throttled', throttle)],
      }),
    reassignment: (options) =>
      measure(options, {
        title: 'All replicas of one broker move to another',
        note: `From the request until the old replicas are gone. ${throttled} So \`fleetmq partition move\` does by default.`,
        bytes: movedBytes,
        phasesOf: (fleet) => [
          { name: 'moves', act: () => fleet.replaceHolder(0) },
          { name: 'moves, throttled', act: () => fleet.replaceHolder(throttle) },
        ],
      }),
    'rolling-restart': (options) =>
      measure(options, {
        title: 'All four brokers are restarted, one after the other',
        note: 'Each with SIGTERM, the next one when all replicas are in sync again.',
        phasesOf: (fleet) => [{ name: 'rolling restart', act: () => fleet.restartBrokers() }],
      }),
  },
};

interface Move {
  readonly title: string;
  /** The data on each holder. Default `stockBytes`. */
  readonly bytes?: number;
  readonly note: string;
  readonly phasesOf: (fleet: MovingFleet) => readonly Phase[];
}

async function measure({ folder, runs, scale }: PartOptions, move: Move): Promise<PartResult> {
  const bytes = (move.bytes ?? stockBytes) * scale;
  await using fleet = await MovingFleet.start(folder, bytes);
  const calm: Phase = { name: quiet, act: () => sleep(quietMs * scale) };
  const figures: PhaseFigures[] = [];
  for (let round = 0; round < runs; round++) {
    for (const phase of [calm, ...move.phasesOf(fleet), calm]) figures.push(await runPhase(fleet, phase));
  }
  const size = `Each of three brokers has ${Math.round(bytes / mebibyte)} MiB, a fourth one nothing.`;
  return { figures, tables: [phaseTable(move.title, figures, `${move.note} ${size}`)] };
}

function catchUp(fleet: MovingFleet, name: string, bytesPerSecond: number): Phase {
  return {
    name,
    async prepare() {
      await fleet.limitCatchUp(bytesPerSecond);
      await fleet.emptyHolder();
    },
    act: () => fleet.refillHolder(),
  };
}
