/** Adds gateways that advertise each other to a cluster of processes. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ServiceProcess } from '@fleetmq/shared/runtime/fleet';
import { mainOf } from '@fleetmq/testkit';

export const allGateways = '--kafka.advertise.all-gateways=true';

/** The gateway is stopped with `stack`. */
export async function extraGateway(
  { processes },
  stack: AsyncDisposableStack,
  id: number,
  host = '127.0.0.1',
  port = 0,
) {
  const listen = [
    `--listen.client.host=${host}`,
    `--listen.client.port=${port}`,
    '--listen.ops.host=127.0.0.1',
    '--listen.ops.port=0',
  ];
  const gateway = new ServiceProcess({
    role: 'gateway',
    id,
    entryPoint: mainOf('gateway'),
    flags: ['--security.mode=open', `--controllers=${processes.controllerAddresses}`, allGateways, ...listen],
    logFile: join(stack.use(mkdtempDisposableSync(join(tmpdir(), 'fleetmq-gateway-'))).path, 'gateway.log'),
  });
  stack.defer(async () => void (await gateway.stop(5_000)));
  await gateway.ready(90_000);
  return gateway;
}
