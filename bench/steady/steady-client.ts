/** Defines the records and the topic of the `steady` suite, and starts a client process that writes and reads them. */
import type { DriverSpec } from '../client/driver.ts';
import { ClientProcess } from '../client-process.ts';
import { plainWorkload, type Workload } from '../workload.ts';

export const steadyWorkload: Workload = { ...plainWorkload, size: 1024, partitions: 100 };

/** Creates the topic. The client is killed when `stack` is disposed of. */
export async function openSteadyClient(
  stack: AsyncDisposableStack,
  spec: DriverSpec,
  topic: string,
  replication: number,
): Promise<ClientProcess> {
  const workload = { ...steadyWorkload, replication };
  const client = stack.use(await ClientProcess.open(spec));
  await client.createTopic(topic, workload);
  await client.openSteady({ topic, workload });
  return client;
}
