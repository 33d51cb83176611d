/**
 * Starts servers for one side of a sliced ratio whose writes go through the journal. A checkpoint writes back the
 * segments of every topic on its broker, so on a shared server the fastest side would trigger most checkpoints, and pay
 * for the segments of the others. Each side therefore has its own servers.
 *
 * Their journals checkpoint by size only, because the timer would mostly expire during another side's slice.
 */
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import type { AppContext } from '../apps/app-case.ts';
import { fleetOf } from '../targets/fleet.ts';
import { type SingleNode, startSingleNode } from '../targets/single-node.ts';
import type { StartTarget, Target } from '../targets/target.ts';

const flags = ['--journal.checkpoint-ms=600000'];

export const startNode = (folder: string): Promise<SingleNode> => startSingleNode(folder, flags);

export const startThreeBrokers: StartTarget = fleetOf(3, { flags: { broker: flags } });

/** Starts servers that run until the case ends. */
export async function startAnother(start: StartTarget, { folder, stack }: AppContext<Target>): Promise<Target> {
  return stack.use(await start(await mkdtemp(join(folder, 'side-'))));
}
