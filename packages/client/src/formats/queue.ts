/** How jobs and the state of a queue are named for people. */
import type { JobPosition, QueueListing } from '../admin/queue-types.ts';

/** `PARTITION:OFFSET`. */
export function formatJob({ partition, offset }: JobPosition): string {
  return `${partition}:${offset}`;
}

export function queueStateOf(queue: QueueListing): 'active' | 'paused' | 'held up' | 'unavailable' {
  if (queue.error !== undefined) return 'unavailable';
  if (queue.paused) return 'paused';
  return queue.problem === undefined ? 'active' : 'held up';
}
