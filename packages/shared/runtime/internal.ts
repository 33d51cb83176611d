/** Internal to FleetMQ's own packages. Any release may change or remove these names. */

export * from './conditions/cluster-findings.ts';
export * from './conditions/process-conditions.ts';
export * from './conditions/run-record.ts';
export { logSettings, schemaSettings } from './config/common-settings.ts';
export { memorySettings, peekStatedLimit } from './config/memory-settings.ts';
export { diskSpaceOf } from './disk/disk-space.ts';
export { LinkedPath } from './disk/linked-path.ts';
export { allocateServerBuffer, collectIfScarce } from './host/collector.ts';
export { ampleBytes, stateMemoryLimit } from './host/host-memory.ts';
export { addBudgetMetric } from './host/process-budget.ts';
export { startupEnvironment, startupNodeFlags } from './host/service-options.ts';
export { recentFileShortage } from './host/shortage-log.ts';
export { startThread } from './host/start-thread.ts';
export type { MetricDeclaration } from './ops/metrics.ts';
export { afterAccepting, noteAccepted } from './ports/accept-priority.ts';
