import { isDomainError } from '@fleetmq/shared';
import type { JobPosition } from '../admin/queue-types.ts';
import type { Client } from '../client.ts';
import { type AnyJob, undecoded } from './queue.ts';

/** A cluster below feature level 17 knows only the jobs that it can list. */
export async function jobAt(
  client: Client,
  name: string,
  position: JobPosition,
  bounds: { signal?: AbortSignal } = {},
): Promise<AnyJob | undefined> {
  try {
    return await client.queue(name, undecoded).job(position, bounds);
  } catch (error) {
    if (!isDomainError(error) || error.code !== 'UNSUPPORTED_VERSION') throw error;
    return await client.admin.queues.job(name, position, bounds);
  }
}
