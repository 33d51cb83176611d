/** Adds a gateway process to a secured test cluster. */
import { join } from 'node:path';
import { prepareLocalSecurity } from '@fleetmq/certificates';
import { FleetPlan, fleetSize, ServiceProcess } from '@fleetmq/shared/runtime/fleet';
import { mainOf } from '@fleetmq/testkit';
import { longWait } from './programs.ts';

export async function startSecondGateway({ dataFolder, ports }, size, stack) {
  const security = { ...(await prepareLocalSecurity(dataFolder, fleetSize(size))), mode: 'secured' };
  const plan = new FleetPlan({ dataFolder, security, ports: { ...ports, gateway: { client: 0, ops: 0 } } });
  const gateway = new ServiceProcess({
    role: 'gateway',
    id: 2,
    entryPoint: mainOf('gateway'),
    flags: plan.flagsOf('gateway', 1),
    logFile: join(dataFolder, 'logs/gateway-2.log'),
  });
  stack.defer(() => gateway.stop(5_000));
  await gateway.ready(longWait.timeoutMs);
  return gateway;
}
