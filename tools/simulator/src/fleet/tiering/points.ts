/** Expiry keeps the last two restore points, and an idle cluster writes one only every 60 intervals. */
import type { Client } from '@fleetmq/client';
import { insist } from '../operations.ts';
import type { FleetWorld } from '../world.ts';

const changeEveryMs = 2_000;

/** Changes a quota until the run ends, so that the backup keeps writing points. */
export async function writePoints(world: FleetWorld, { quotas }: Client['admin']): Promise<void> {
  for (let produceBytesPerSecond = 1_000_000; ; produceBytesPerSecond++) {
    await insist(world, () => quotas.set({ clientId: 'unused', produceBytesPerSecond }));
    await world.scheduler.time.pass(changeEveryMs);
  }
}
