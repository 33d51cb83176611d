/** A cluster of one broker whose backup and tiered topics are in SeaweedFS. */
import { basename } from 'node:path';
import type { ServiceProcess } from '@fleetmq/shared/runtime/fleet';
import { type Seaweed, seaweedSkip, startSeaweed } from '@fleetmq/shared/testing/seaweed';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { readMetric } from '../metrics.ts';
import { withNodeOptions } from '../processes.ts';
import { type FleetTarget, fleetOf } from './fleet.ts';
import { NotAvailable } from './target.ts';

export const storeDelayMs = 30;

export interface TieredTarget extends FleetTarget {
  readonly store: Seaweed;
  /** Moves all of a topic's records to the store. */
  offload(topic: string): Promise<void>;
  /** Restarts the broker with `storeDelayMs` added to each store request. Until then, the store is filled at full speed. */
  restartWithDelay(): Promise<ServiceProcess>;
}

/** Without `shared`, the cluster has a store of its own. */
export async function startTiered(
  folder: string,
  flags: readonly string[] = [],
  shared?: Seaweed,
): Promise<TieredTarget> {
  const missing = seaweedSkip();
  if (missing) throw new NotAvailable(missing);
  await using stack = new AsyncDisposableStack();
  const store = shared ?? stack.use(await startSeaweed());
  await store.createBucket('bench');
  Object.assign(process.env, store.env);
  const broker = [
    `--backup.url=s3://bench/${basename(folder)}`,
    `--backup.s3.endpoint=${store.endpoint}`,
    '--backup.chunk-ms=1s',
    ...flags,
  ];
  const target = stack.use(await fleetOf(1, { flags: { broker } })(folder));
  const { client, processes } = target.fleet;
  const preload = new URL(`./store-delay.mjs?ms=${storeDelayMs}`, import.meta.url);
  const nodeOptions = `${process.env['NODE_OPTIONS'] ?? ''} --import=${preload}`;
  const owned = stack.move();
  return {
    ...target,
    store,
    async offload(topic) {
      const { admin } = client;
      await admin.topics.configure(topic, { config: { 'remote.storage.enable': 'true', 'local.retention.ms': '1' } });
      const isOffloaded = async (): Promise<boolean> => {
        await admin.backup.sync();
        return (await admin.listOffsets(topic, 'latest', { sizes: true })).every(({ sizeBytes }) => sizeBytes === 0);
      };
      await waitFor(`${topic} to leave the disk`, isOffloaded, {
        timeoutMs: 1_800_000,
        intervalMs: 1_000,
        retryErrors: true,
      });
    },
    restartWithDelay: () => withNodeOptions(nodeOptions, () => processes.restart('broker', 1)),
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

export function storeRequests(broker: ServiceProcess, operation: 'get' | 'list'): Promise<number> {
  return readMetric(broker, `fleetmq_broker_backup_requests_total{operation="${operation}"}`);
}
