/** The state and addresses that all parts of a controllers run share. */
import type { Random } from '@fleetmq/shared';
import type { SimProcess } from '../process.ts';
import type { RunWorld } from '../run-world.ts';
import type { ControllersSeed } from '../seed.ts';

export interface World extends RunWorld<ControllersSeed> {}

/** A controller's address is its ID. The other address ranges start at these values. */
export const brokerAddress = 100;
export const clientAddress = 200;
export const operatorAddress = 300;

/** The options with which a non-controller's `ControllerCalls` and `MetadataWatch` reach the controllers. */
export function callOptions(
  { network }: World,
  who: {
    readonly process: SimProcess;
    readonly address: number;
    readonly controllerIds: readonly number[];
    readonly random: Random;
  },
) {
  const { process, address, controllerIds, random } = who;
  return {
    controllers: controllerIds.map((controllerId) => ({ controllerId, host: 'controller', port: controllerId })),
    transportOf: ({ port }: { readonly port: number }) => network.transport(address, process, port),
    clock: process.clock,
    timers: process.timers,
    random,
  };
}
