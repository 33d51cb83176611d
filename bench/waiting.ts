import type { WaitOptions } from '@fleetmq/shared/testing/wait';

/** Benchmarks wait for large clusters, and polling should take little of the CPU that they measure. */
export const benchWait: WaitOptions = { timeoutMs: 120_000, intervalMs: 20 };
