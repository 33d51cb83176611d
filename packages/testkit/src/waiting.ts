/** Waits for a cluster to reach a state, instead of sleeping. */
import type { Client } from '@fleetmq/client/node';
import { BrokerState } from '@fleetmq/gen/common/metadata';
import { waitFor } from '@fleetmq/shared/testing/wait';

/** Resolves when exactly `count` brokers are in service, according to the node that serves the client. */
export async function waitForActiveBrokers(client: Client, count: number, timeoutMs: number): Promise<void> {
  let active = 0;
  await waitFor(
    () => `${active} of ${count} brokers are in service`,
    async () => {
      const brokers = await client.admin.brokers({ timeoutMs });
      active = brokers.filter(({ state }) => state === BrokerState.ACTIVE).length;
      return active === count;
    },
    { timeoutMs, intervalMs: 10 },
  );
}
