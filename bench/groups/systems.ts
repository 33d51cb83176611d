/** Starts the suite's systems together, with one node each. An unavailable system is reported and skipped. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { DriverSpec } from '../client/driver.ts';
import { kafkaOf } from '../peers/kafka.ts';
import { say } from '../say.ts';
import { fleetOf } from '../targets/fleet.ts';
import { NotAvailable, type StartTarget } from '../targets/target.ts';
import type { GroupClientSpec } from './client.ts';

export interface GroupSystem {
  readonly title: string;
  /** How durable an acknowledged record, offset commit or transaction is. */
  readonly durability: string;
  readonly spec: GroupClientSpec;
}

const flushed = 'flushed before each answer';

const starts: readonly { readonly title: string; readonly durability: string; readonly start: StartTarget }[] = [
  { title: 'FleetMQ', durability: flushed, start: fleetOf(1) },
  {
    title: 'Kafka, log.flush.interval.messages=1',
    durability: flushed,
    start: kafkaOf(1, { settings: ['log.flush.interval.messages=1'], onlyPlatformatic: true }),
  },
  { title: 'Kafka', durability: 'page cache', start: kafkaOf(1, { onlyPlatformatic: true }) },
];

export async function withSystems<Result>(
  folder: string,
  work: (systems: readonly GroupSystem[]) => Promise<Result>,
): Promise<Result> {
  await using stack = new AsyncDisposableStack();
  const systems = await Promise.all(
    starts.map(async ({ title, durability, start }, index): Promise<GroupSystem | undefined> => {
      const own = join(folder, String(index));
      mkdirSync(own, { recursive: true });
      try {
        const { entrances } = stack.use(await start(own));
        const spec = specOf((entrances['direct'] ?? entrances['default'])?.drivers[0]);
        return spec && { title, durability, spec };
      } catch (error) {
        if (!(error instanceof NotAvailable)) throw error;
        say(`without ${title}: ${error.message}`);
        return undefined;
      }
    }),
  );
  return await work(systems.filter((system) => system !== undefined));
}

function specOf(driver: DriverSpec | undefined): GroupClientSpec | undefined {
  if (driver?.kind === 'fleetmq') {
    return { kind: 'fleetmq', gateway: driver.gateway, brokers: driver.brokers };
  }
  if (driver?.kind === 'platformatic-kafka') return { kind: 'kafka', brokers: driver.brokers, modules: driver.modules };
  return undefined;
}
