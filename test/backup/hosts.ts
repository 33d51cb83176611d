import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { connect } from '@fleetmq/client/node';
import { s3Environment } from '@fleetmq/shared/testing/seaweed';
import { fleetmq } from '../deploy/testing/command.ts';
import { storeDirectory } from './cluster.ts';

export const startEmpty = '--backup.start-empty';

/** Starts servers that share a store, which is a directory by default. They are killed when the test ends. */
export function hosts(t, ...shared) {
  const stack = new AsyncDisposableStack();
  t.after(() => stack.disposeAsync());
  const { path } = stack.use(storeDirectory());
  const store = join(path, 'store');
  const common = [
    `--backup.url=${pathToFileURL(store)}`,
    '--backup.restore-on-start',
    '--backup.interval-ms=300ms',
    '--backup.lease-ms=2s',
    '--listen.client.port=0',
    ...shared,
  ];
  const spawn = (disk, ...flags) =>
    stack.use(fleetmq(['server', `--data.folder=${join(path, disk)}`, ...common, ...flags], s3Environment));
  const start = async (...args) => {
    const server = spawn(...args);
    const client = await connect({ url: (await server.ready()).url });
    stack.defer(() => client.close({ timeoutMs: 0 }).catch(() => undefined));
    await client.admin.topics.create('orders', { partitions: 1, ifNotExists: true });
    return { ...server, client };
  };
  return { path, store, spawn, start };
}
