/**
 * Measures what the servers use during each event, and formats that as the rows of a table.
 *
 * `longest s` is the longest wait of a customer's request. The peak is the resident memory of any server process, which includes
 * about 58 MiB of mapped files such as Node's executable. The costs are per acknowledged unit. They include idle work and the
 * checks' own reads, so compare only runs with the same rate.
 *
 * With `--grow`, the report marks the faults that hit the controllers' leader. `write s` is the longest delay of the producer whose
 * gateway stays up, and `moved s` that of the producer that was using the failed machine. `return s` is the longest delay of either
 * while the machine returns or is replaced, and `load` is the host's load average over the last minute.
 */
import { loadavg } from 'node:os';
import type { Application } from './application.ts';
import type { Site } from './site/site.ts';

const seconds = (ms: number | undefined) => (ms === undefined ? '' : (ms / 1_000).toFixed(1));

const commonColumns = [
  ['event'.padEnd(18), (row) => row.event.padEnd(18)],
  ['took s', (row) => (row.tookMs / 1_000).toFixed(0)],
  ['caught up s', (row) => seconds(row.catchUpMs)],
  ['slowest'.padStart(8), (row) => row.slowest],
  ['units', (row) => row.units],
  ['failed', (row) => row.failed],
  ['longest s', (row) => seconds(row.longestWaitMs)],
  ['peak MiB', (row) => (row.peakBytes / 2 ** 20).toFixed(0)],
];
const costColumns = [
  ['CPU ms/unit', (row) => (row.cpuMs / row.units).toFixed(1)],
  ['written B/unit', (row) => (row.writtenBytes / row.units).toFixed(0)],
  ['backup B/unit', (row) => (row.uploadedBytes / row.units).toFixed(0)],
];
const delayColumns = [
  ['write s', (row) => seconds(row.writeMs)],
  ['moved s', (row) => seconds(row.movedWriteMs)],
  ['return s', (row) => seconds(row.returnWriteMs)],
  ['load', (row) => row.loadAverage.toFixed(1)],
];

export function createTable(grows: boolean) {
  const columns = [...commonColumns, ...(grows ? delayColumns : costColumns)];
  return {
    heading: columns.map(([title]) => title).join('  '),
    formatRow: (row) => columns.map(([title, format]) => String(format(row)).padStart(title.length)).join('  '),
  };
}

/** Returns a function that returns the usage since its previous call. */
export function createMeter(site: Site, application: Application) {
  const readCounters = () => ({
    tookMs: performance.now(),
    units: application.count('acknowledged'),
    failed: application.count('failed'),
    writtenBytes: sum(site.machines.map(({ disk }) => disk.writtenBytes)),
    uploadedBytes: site.store.uploadedBytes,
  });
  let previous = readCounters();
  return () => {
    const counters = readCounters();
    const increases = Object.entries(counters).map(([name, value]) => [name, value - previous[name]]);
    previous = counters;
    const usages = site.services.map((service) => service.takeUsage());
    return {
      ...Object.fromEntries(increases),
      longestWaitMs: application.takeLongestWaitMs(),
      loadAverage: loadavg()[0],
      cpuMs: sum(usages.map(({ cpuMs }) => cpuMs)),
      peakBytes: Math.max(...usages.map(({ peakBytes }) => peakBytes)),
      usedBytes: sum(site.machines.map(({ disk }) => disk.usedBytes)),
    };
  };
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
