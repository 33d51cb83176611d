/** Metrics that every process has: build, start time, memory, CPU time, open files, dropped log lines and event loop delay. */
import { countOpenFiles, openFilesLimit } from '../disk/open-files.ts';
import { observeEventLoop } from './event-loop-metrics.ts';
import type { MetricsRegistry, Reading } from './metrics.ts';
import { droppedLogLines } from './standard-output.ts';

/** Adds the process metrics to the registry. Disposing of the result stops the measurement. */
export function addProcessMetrics(
  metrics: MetricsRegistry,
  build: { readonly service: string; readonly version: string },
): Disposable {
  metrics
    .gauges({
      name: 'fleetmq_build_info',
      help: 'Always 1; the labels identify the build.',
      labels: ['role', 'version', 'node'],
    })
    .series(build.service, build.version, process.version).value = 1;
  metrics.observed({ name: 'fleetmq_start_time_seconds', help: 'When the process started, in Unix time.' }, () =>
    Math.round(Date.now() / 1000 - process.uptime()),
  );
  metrics.observed(
    {
      name: 'fleetmq_memory_bytes',
      help: 'Memory of the process, by kind: rss, heapUsed, external or arrayBuffers.',
      labels: ['kind'],
    },
    memoryReadings,
  );
  metrics.observedCounter(
    {
      name: 'fleetmq_cpu_seconds',
      help: 'CPU time of all threads of the process, by mode: user or system.',
      labels: ['mode'],
    },
    () => Object.entries(process.cpuUsage()).map(([mode, micros]) => ({ labels: [mode], value: micros / 1e6 })),
  );
  metrics.observedCounter(
    {
      name: 'fleetmq_log_lines_dropped',
      help: 'Log lines that were dropped because stderr could not take them, by kind: audit or other.',
      labels: ['kind'],
    },
    () => Object.entries(droppedLogLines()).map(([kind, value]) => ({ labels: [kind], value })),
  );
  // These have no series where there is no /proc.
  metrics.sampled(
    { name: 'fleetmq_open_files', help: 'Open file descriptors, including sockets. Linux only.' },
    countOpenFiles,
  );
  metrics.sampled(
    { name: 'fleetmq_open_files_limit', help: 'The most file descriptors that the process may open. Linux only.' },
    async () => (await openFilesLimit()) ?? [],
  );
  return observeEventLoop(metrics);
}

/** Returns no readings at the open file limit, because Node reads a file for this and throws. */
function memoryReadings(): readonly Reading[] {
  try {
    const { rss, heapUsed, external, arrayBuffers } = process.memoryUsage();
    return Object.entries({ rss, heapUsed, external, arrayBuffers }).map(([kind, value]) => ({
      labels: [kind],
      value,
    }));
  } catch {
    return [];
  }
}
