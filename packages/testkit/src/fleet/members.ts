/** Creates the nodes of an in-process cluster: production code with real listeners, each with its own disk. */
import { type Broker, createBroker } from '@fleetmq/broker';
import { type Controller, createController } from '@fleetmq/controller';
import { createGateway, type Gateway, nodePorts } from '@fleetmq/gateway';
import type { Disk, Logger } from '@fleetmq/shared';
import type { FleetPlan, FleetRole } from '@fleetmq/shared/runtime/fleet';
import type { ShiftedClock } from './clock.ts';
import { Seat } from './seat.ts';
import { configsOf, type Settings } from './settings.ts';

export interface MembersOptions {
  readonly plan: FleetPlan;
  readonly settings: Partial<Readonly<Record<FleetRole, Settings>>>;
  readonly logger: Logger;
  readonly clock: ShiftedClock;
  /** Returns undefined if the node uses the plan's data directory. */
  readonly newDisk: (role: 'controller' | 'broker') => Disk | undefined;
  readonly isBrokerRunning: (id: number) => boolean;
  readonly onControllerFailed: (error: unknown) => void;
}

export function seatController(
  { plan, settings, logger, clock, newDisk, isBrokerRunning, onControllerFailed }: MembersOptions,
  id: number,
): Seat<Controller> {
  const config = configsOf.controller(plan.flagsOf('controller', id), settings.controller);
  const disk = newDisk('controller');
  return new Seat(plan.controllerAddresses[id - 1] as string, (_ending, giveUp) =>
    createController(config, {
      clock,
      timers: clock,
      logger: logger.child({ controller: id }),
      onFatal: (error) => {
        onControllerFailed(error);
        giveUp();
      },
      ...(settings.controller?.['broker.session-timeout-ms'] === undefined && { isBrokerRunning }),
      ...(disk !== undefined && { disk }),
    }),
  );
}

export function seatBroker({ plan, settings, logger, clock, newDisk }: MembersOptions, id: number): Seat<Broker> {
  const config = configsOf.broker(plan.flagsOf('broker', id), settings.broker);
  const disk = newDisk('broker');
  return new Seat(plan.brokerAddresses[id - 1] as string, (stopping, giveUp) =>
    createBroker(config, {
      clock,
      timers: clock,
      stopping,
      disk,
      logger: logger.child({ broker: id }),
      onFatal: giveUp,
    }),
  );
}

export function seatGateway({ plan, settings, logger, clock }: MembersOptions): Seat<Gateway> {
  const config = configsOf.gateway(plan.flagsOf('gateway', 1), settings.gateway);
  return new Seat(new URL(plan.url).host, async (ending) => {
    await using opened = new AsyncDisposableStack();
    const ports = { ...nodePorts(logger.child({ gateway: 1 })), clock, timers: clock };
    const gateway = opened.use(await createGateway(config, ports));
    await gateway.whenReady(ending);
    ports.logger.info(gateway.listeners, 'the gateway is ready');
    opened.move();
    return gateway;
  });
}
