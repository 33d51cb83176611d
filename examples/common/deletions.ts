/** Deletes accounts. The user cannot log in to try again, so the erasure is a job, which is retried after a failure or a crash. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, codec } from '@fleetmq/client';
import type { Accounts, User } from './accounts.ts';

export interface Deletions {
  /** Resolves once the account is closed. Its data is erased some seconds later. */
  readonly request: (user: User) => Promise<void>;
}

/** The settings of the queue `APP.deletions`. */
export const deletionSettings = { attempts: 20, keepDeadMs: 2_592_000_000 } as const;

/** How long a revoked token may still write. */
const revocationMs = 2000;
/** A second pass erases what requests and jobs that were in flight have written after the first. */
const secondPassMs = 3_600_000;

/** Runs the jobs of `APP.deletions` until the client is closed. Each has a user's ID. `eraseUser` must be safe to repeat. */
export function startDeletions(
  client: Client,
  app: string,
  accounts: Accounts,
  eraseUser: (id: string) => Promise<void>,
): Deletions {
  const queue = client.queue(`${app}.deletions`, { value: codec.string });
  const worker = queue.work(async ({ value: id }) => {
    await accounts.close(id);
    await sleep(revocationMs);
    await eraseUser(id);
  });
  worker.on('failed', (job, error) => console.error(`could not delete the account ${job.value}: ${error}`));
  return {
    async request({ id }) {
      await Promise.all([queue.add(id), queue.add(id, { delayMs: secondPassMs })]);
      await accounts.close(id);
    },
  };
}

/** Throws if anything that is selected remains. */
export async function eraseAll(
  client: Client,
  topic: string,
  selector: { readonly subject: string } | { readonly keyPrefix: string },
): Promise<void> {
  const { notErased } = await client.admin.erase(topic, selector);
  if (notErased.length > 0) throw new Error(`${topic} was not fully erased: ${notErased.join(' ')}`);
}
