export * from './conditions/cluster-findings.ts';
export * from './conditions/process-conditions.ts';
export * from './conditions/run-record.ts';
export { logSettings, schemaSettings } from './config/common-settings.ts';
export {
  configJsonSchema,
  formatConfig,
  loadConfig,
  valueAt,
} from './config/config.ts';
export { type ConfigSchema, listSettings, type Setting } from './config/config-schema.ts';

export { memorySettings, peekStatedLimit } from './config/memory-settings.ts';
export {
  type CommonSecuritySettings,
  checkOidcSettings,
  controllerSecuritySettings,
  nodeTlsFiles,
  type SecuritySettings,
  securitySettings,
  type TlsFiles,
} from './config/security-settings.ts';
export { listenAddress, setting } from './config/setting-types.ts';
export { type DataFolder, openDataFolder } from './disk/data-folder.ts';
export { errnoOf } from './disk/disk-errors.ts';
export { checkedFolder, checkedPath } from './disk/disk-path.ts';
export { diskSpaceOf } from './disk/disk-space.ts';
export { LinkedPath } from './disk/linked-path.ts';
export { openNodeDisk } from './disk/node-disk.ts';
export { checkOpenFiles } from './disk/open-files.ts';
export { allocateServerBuffer, collectIfScarce } from './host/collector.ts';
export { ampleBytes, stateMemoryLimit } from './host/host-memory.ts';
export { addBudgetMetric } from './host/process-budget.ts';
export { startupEnvironment, startupNodeFlags } from './host/service-options.ts';
export { recentFileShortage } from './host/shortage-log.ts';
export { startThread } from './host/start-thread.ts';
export type { NodeIdentity } from './node-identity.ts';
export type { CollectedFamily, HistogramSeries, ValueSeries } from './ops/collected-metrics.ts';
export { addDiskMetrics } from './ops/disk-metrics.ts';
export { runService, type ServiceContext, type ServiceDefinition } from './ops/lifecycle.ts';
export { logContext } from './ops/log-context.ts';
export { createLogger } from './ops/logger.ts';
export type { MetricDeclaration } from './ops/metrics.ts';
export {
  Counter,
  Histogram,
  latencyBounds,
  MetricsRegistry,
  type Reading,
} from './ops/metrics.ts';
export { startOps } from './ops/ops.ts';
export { addProcessMetrics } from './ops/process-metrics.ts';
export { samplesOf } from './ops/prometheus-text.ts';
export { Readiness } from './ops/readiness.ts';
export { countWrites, type OnWrite } from './ops/write-metrics.ts';
export { afterAccepting, noteAccepted } from './ports/accept-priority.ts';
export { nodeChecksum } from './ports/node-checksum.ts';
export { nodeClock, nodeTimers } from './ports/node-clock.ts';
export { nodeRandom } from './ports/node-random.ts';
