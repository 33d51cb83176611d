/** The uses that share a process's memory budget. docs/operating/deployment.md#memory-limits describes them for operators. */

export interface MemoryUse {
  /** If an operator sets this, the budget never gives the use less. */
  readonly setting?: string;
  /** Whether it can fill V8's heap. */
  readonly isHeap?: boolean;
  /** The fraction of its own limit that it may need however full the budget is. A pure cache has none. */
  readonly floor?: number;
}

export const memoryUses = {
  queues: { setting: 'queues.memory-bytes', isHeap: true, floor: 1 / 4 },
  feeds: { setting: 'limits.feeds', isHeap: true, floor: 1 / 8 },
  'end-user-connections': { setting: 'limits.end-user-connections', floor: 1 / 8 },
  'pending-writes': { setting: 'limits.pending-bytes', floor: 1 / 4 },
  'kafka-requests': { setting: 'kafka.buffer-bytes', floor: 1 / 4 },
  loads: { setting: 'load.concurrent', floor: 1 / 16 },
  queries: { setting: 'query.concurrent', floor: 1 / 16 },
  'query-results': { setting: 'query.buffer-bytes', floor: 1 / 16 },
  'pull-cache': { setting: 'pull.cache-bytes' },
  'key-cache': { setting: 'keys.cache-bytes' },
  'key-index-cache': {},
  'append-cache': {},
  'backend-responses': {},
  'scoped-responses': {},
  'broker-responses': {},
  'broker-buffers': { setting: 'limits.idle-buffer-bytes' },
  'gateway-buffers': { setting: 'limits.idle-buffer-bytes' },
} as const satisfies Record<string, MemoryUse>;

export type MemoryUseName = keyof typeof memoryUses;
