/**
 * FleetMQ as a target, with a controller, brokers and a gateway in separate processes. Its endpoints are `direct`,
 * `gateway`, `os-cache` (direct, without fdatasync), and the unary clients `grpc-js`, `lane` and `grpc-go`, each of
 * which also has a `-gateway` variant.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import type { DriverSpec } from '../client/driver.ts';
import { forgetChild, rememberChild } from '../processes.ts';
import { credentialsFor, type SecurityLevel } from './fleet-security.ts';
import type { Target } from './target.ts';

const { version } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as {
  version: string;
};

/** The `grpc-go` endpoints exist only if Go is installed. */
function hasGo(): boolean {
  return spawnSync('go', ['version'], { stdio: 'ignore' }).status === 0;
}

export interface FleetTarget extends Target {
  readonly fleet: TestFleet;
}

export function fleetOf(brokers: number, level: SecurityLevel = 'open'): (folder: string) => Promise<FleetTarget> {
  return async (folder) => {
    const secure = level === 'tls' ? level : level === 'secured';
    const fleet = await startTestFleet({ controllers: 1, brokers, dataFolder: folder, secure });
    const processes = fleet.processes.members.map(({ role, id, pid }) => {
      return { name: `${role} ${id}`, pid, isBroker: role === 'broker' };
    });
    for (const each of processes) rememberChild(each);
    const gateway = fleet.url;
    const credentials = await credentialsFor(fleet, level);
    const fleetmq = { kind: 'fleetmq', gateway, brokers: fleet.brokers, topicConfig: {}, credentials } as const;
    const on = brokers === 1 ? 'fdatasync before each ack' : `fdatasync on ${brokers} brokers before each ack`;
    const entrance = (driver: DriverSpec, durability = on) => ({ durability, drivers: [driver] });
    const [leader = ''] = fleet.brokers;
    const { host } = new URL(gateway);
    return {
      fleet,
      version,
      processes,
      dataFolder: folder,
      entrances: {
        direct: entrance(fleetmq),
        gateway: entrance({ ...fleetmq, brokers: [] }),
        'os-cache': entrance(
          { ...fleetmq, topicConfig: { 'flush.policy': 'unsafe-os-cache' } },
          'page cache: none of it is flushed before the ack',
        ),
        ...(hasGo() && {
          'grpc-go': entrance({ kind: 'grpc-go', gateway, address: leader }),
          'grpc-go-gateway': entrance({ kind: 'grpc-go', gateway, address: host }),
        }),
        'grpc-js': entrance({ kind: 'grpc-js', gateway, address: leader }),
        'grpc-js-gateway': entrance({ kind: 'grpc-js', gateway, address: host }),
        lane: entrance({ kind: 'lane', gateway, address: leader }),
        'lane-gateway': entrance({ kind: 'lane', gateway, address: host }),
      },
      async [Symbol.asyncDispose]() {
        await fleet[Symbol.asyncDispose]();
        for (const each of processes) forgetChild(each);
      },
    };
  };
}
