/** The uses that share a process's memory budget. docs/operating/deployment.md#memory-limits describes them for operators. */

export interface MemoryUse {
  /** If an operator sets this, the budget never gives the use less. */
  readonly setting?: string;
  /** The process's memory for each byte that the use counts, which includes copies and uncollected garbage. */
  readonly cost: number;
  /** Whether the bytes also count against V8's heap limit. */
  readonly isHeap?: boolean;
  /** The fraction of its own limit that the use gets however full the budget is, so that it always makes progress. */
  readonly floor: number;
}

export const memoryUses = {
  queues: { setting: 'queues.memory-bytes', cost: 2, isHeap: true, floor: 1 / 4 },
} as const satisfies Record<string, MemoryUse>;

export type MemoryUseName = keyof typeof memoryUses;
