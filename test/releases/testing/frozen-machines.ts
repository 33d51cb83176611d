import { once } from 'node:events';
import { createServer } from 'node:net';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { Machines } from '../../servers/testing/machines.ts';
import { serversNetwork } from './contents.ts';

/** Returns the machines at the fixture's addresses, once no other run on this computer uses them. A listening port is the lock. */
export async function frozenMachines(opened: AsyncDisposableStack, options) {
  const lock = createServer();
  const listen = () => once(lock.listen(7_599, `${serversNetwork}1`), 'listening');
  await waitFor('the addresses of the frozen servers', listen, { intervalMs: 200, retryErrors: true });
  opened.use(lock);
  return opened.use(new Machines({ ...options, network: serversNetwork }));
}
