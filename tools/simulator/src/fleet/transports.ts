/** The transports that connect the processes of a fleet run. */
import type { LaneTransport } from '@fleetmq/rpc';
import type { SimProcess } from '../process.ts';
import { withDoubles } from './doubles.ts';
import type { FleetWorld } from './world.ts';

/** Creates a process's transports, one per address, like a connection pool. */
export function transportsOf(
  world: FleetWorld,
  process: SimProcess,
  from: number,
  onLane?: (lane: LaneTransport) => void,
): (url: string) => LaneTransport {
  const { network, seed } = world;
  const lanes = new Map<string, LaneTransport>();
  return (url) => {
    const known = lanes.get(url);
    if (known !== undefined) return known;
    const plain = network.lane(from, process, Number(new URL(url).port), { streamBytes: seed.streamBytes });
    const lane = withDoubles(plain, world, process);
    onLane?.(lane);
    lanes.set(url, lane);
    return lane;
  };
}
