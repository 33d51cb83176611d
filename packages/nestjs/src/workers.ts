import type { Worker } from '@fleetmq/client/node';

/** Inject this class to reach the workers of the application's processors. */
export abstract class Workers {
  /**
   * Returns undefined until the application has started, and if this process does not run that queue.
   *
   * @example
   * this.workers.get('emails')?.setConcurrency(4);
   */
  abstract get(queue: string): Worker | undefined;
}
