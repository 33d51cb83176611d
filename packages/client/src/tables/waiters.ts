/** Adapts the shared waiter list to the client's errors. */
import type { Waiters } from '@fleetmq/shared';
import { cancelled } from '../rpc/errors.ts';

/** Rejects with the signal's reason if it aborts first. */
export async function waitUntil(waiters: Waiters, isMet: () => boolean, signal: AbortSignal): Promise<void> {
  if (signal.aborted || !(await waiters.until(isMet, { signal }))) throw cancelled(signal.reason);
}
