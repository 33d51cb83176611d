/** FleetMQ as a target, with a controller, brokers and a gateway in separate processes. Its endpoints are `direct` and `gateway`. */
import { readFileSync } from 'node:fs';
import { startTestFleet, type TestFleet, type TestFleetOptions } from '@fleetmq/testkit';
import type { DriverSpec } from '../client/driver.ts';
import { forgetChild, rememberChild } from '../processes.ts';
import { credentialsFor } from './fleet-security.ts';
import type { Target } from './target.ts';

const { version } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as {
  version: string;
};

export interface FleetTarget extends Target {
  readonly fleet: TestFleet;
}

export function fleetOf(
  brokers: number,
  options: Pick<TestFleetOptions, 'secure' | 'flags'> = {},
): (folder: string) => Promise<FleetTarget> {
  return async (folder) => {
    const fleet = await startTestFleet({ controllers: 1, brokers, dataFolder: folder, ...options });
    const processes = fleet.processes.members.map(({ role, id, pid }) => {
      return { name: `${role} ${id}`, pid, isBroker: role === 'broker' };
    });
    for (const each of processes) rememberChild(each);
    const gateway = fleet.url;
    const credentials = await credentialsFor(fleet);
    const fleetmq = { kind: 'fleetmq', gateway, brokers: fleet.brokers, topicConfig: {}, credentials } as const;
    const on = brokers === 1 ? 'fdatasync before each ack' : `fdatasync on ${brokers} brokers before each ack`;
    const entrance = (driver: DriverSpec) => ({ durability: on, drivers: [driver] });
    return {
      fleet,
      version,
      processes,
      dataFolder: folder,
      entrances: {
        direct: entrance(fleetmq),
        gateway: entrance({ ...fleetmq, brokers: [] }),
      },
      async [Symbol.asyncDispose]() {
        await fleet[Symbol.asyncDispose]();
        for (const each of processes) forgetChild(each);
      },
    };
  };
}
