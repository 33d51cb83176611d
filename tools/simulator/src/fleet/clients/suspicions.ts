/** Reports a member or worker as disconnected, in the gateway's name, whether it is dead, paused or healthy. */
import { SuspicionService } from '@fleetmq/gen/broker/suspicion';
import { SimProcess } from '../../process.ts';
import { attempt } from '../operations.ts';
import { transportsOf } from '../transports.ts';
import { type FleetWorld, gatewayAddress, internalListener, urlOf } from '../world.ts';

/** The brokers' `groups.disconnect-grace-ms`. */
export const graceMs = 3_000;
const reportMaxMs = 1_500;

type Suspect = Record<'groupId' | 'memberId', string> | Record<'queue' | 'workerId', string>;

/** Runs for the length of the fault phase. Every broker gets each report, so deposed coordinators do too. */
export async function keepSuspecting(world: FleetWorld, client: number, suspectOf: () => Suspect): Promise<void> {
  const { seed, scheduler } = world;
  const { time } = scheduler;
  if (!seed.suspectsClients) return;
  const name = `suspicions-${client}`;
  const random = world.random(name);
  const transportAt = transportsOf(world, new SimProcess({ name, time }), gatewayAddress);
  const { suspectMember, suspectWorker } = SuspicionService.method;
  const endMs = time.nowMs + seed.faultsMs;
  while (time.nowMs < endMs) {
    await time.pass(random.next() * reportMaxMs);
    const suspect = suspectOf();
    for (let id = 1; id <= seed.brokers; id++) {
      const broker = transportAt(urlOf(internalListener + id));
      void attempt(world, 'suspicions reported', () =>
        'queue' in suspect
          ? broker.unary(suspectWorker, undefined, reportMaxMs, undefined, suspect)
          : broker.unary(suspectMember, undefined, reportMaxMs, undefined, suspect),
      );
    }
  }
}
