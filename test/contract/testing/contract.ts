/** The contract's methods, and the listeners that serve them. */
import { globSync } from 'node:fs';
import type { DescMethod } from '@bufbuild/protobuf';
import type { TestFleet } from '@fleetmq/testkit';

const files = globSync(`${import.meta.dirname}/../../../gen/es/**/*_pb.ts`).sort();

/** Every method of every `rustmq.*` and `fleetmq.*` service, except JoinService, which has a listener of its own and no logins. */
export const methods: readonly DescMethod[] = (await Promise.all(files.map((file) => import(file))))
  .flatMap((module) => Object.values(module))
  .filter((value) => value.kind === 'service' && /^(rustmq|fleetmq)\./.test(value.typeName))
  .filter(({ name }) => name !== 'JoinService')
  .flatMap((service) => service.methods);

/** Returns the base URL of each kind of listener, under its name in docs/reference/rpcs.md. */
export function listenersOf(fleet: TestFleet): Record<string, string> {
  const { brokers, controllers } = fleet.processes.ports;
  return {
    gateway: fleet.url,
    broker: `http://${fleet.brokers[0]}`,
    'broker-internal': `http://127.0.0.1:${brokers[0].internal}`,
    controller: `http://127.0.0.1:${controllers[0].internal}`,
  };
}
