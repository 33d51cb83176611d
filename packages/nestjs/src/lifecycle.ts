/**
 * Starts the workers after every other hook, stops them before any provider is destroyed, and closes the client last.
 *
 * Nest calls each hook module by module, sorted by their distance from the root module, and has no public way to go before or
 * after all of them. Two otherwise empty modules therefore move themselves to the ends of that order. Nest 10 shuts down in
 * the order of startup and later versions in reverse, so at shutdown either module can come first.
 */
import { DomainError } from '@fleetmq/client/node';
import type { DynamicModule, OnApplicationBootstrap, OnApplicationShutdown, OnModuleDestroy } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { Connection } from './connection.ts';
import type { Supervisor } from './supervisor.ts';
import { Workers } from './workers.ts';

class FleetMQFirstModule {}
class FleetMQLastModule {}

/** Startup begins with the largest distance. That of a global module is at most `Number.MAX_VALUE`. */
const distances = new Map([
  [FleetMQFirstModule, Number.POSITIVE_INFINITY],
  [FleetMQLastModule, -1],
]);

/** The connections for which one of the two modules has had its last hook. */
const halfClosed = new WeakSet<Connection>();

type Hooks = OnApplicationBootstrap & OnModuleDestroy & OnApplicationShutdown;

export const lifecycleModules: readonly DynamicModule[] = Array.from(distances, ([module, distance]) => {
  const useFactory = (modules: ModulesContainer, connection: Connection, supervisor: Supervisor): Hooks => {
    move(modules, module, distance);
    return {
      async onApplicationBootstrap() {
        if (module === FleetMQLastModule) await supervisor.start();
      },
      onModuleDestroy: () => supervisor.stop(),
      async onApplicationShutdown() {
        if (halfClosed.has(connection)) await connection.close();
        halfClosed.add(connection);
      },
    };
  };
  return {
    module,
    providers: [{ provide: 'FleetMQ hooks', inject: [ModulesContainer, Connection, Workers], useFactory }],
  };
});

/** Nest sorts the modules after it has created the providers. */
function move(modules: ModulesContainer, type: unknown, distance: number): void {
  const module = [...modules.values()].find(({ metatype }) => metatype === type);
  if (typeof module?.distance !== 'number') {
    throw new DomainError('UNSUPPORTED_VERSION', 'FleetMQModule cannot order its hooks in this version of NestJS');
  }
  module.distance = distance;
  // Nest 12.9 sorts by this first. It is positive for global modules and those that they inject from, and 0 for the others.
  module.hooksPriority = distance;
}
