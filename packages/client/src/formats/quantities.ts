/** Formats sizes, counts and durations for people. */

export { countOf } from '@fleetmq/shared';

const byteUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

/** `0 B`, `1.5 KiB`, `20 GiB`. */
export function formatBytes(bytes: number | bigint): string {
  let value = Number(bytes);
  let unit = 0;
  while (value >= 1024 && unit < byteUnits.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${value < 10 && unit > 0 ? value.toFixed(1) : Math.round(value)} ${byteUnits[unit]}`;
}

const durationUnits = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1_000],
] as const;

/** `250 ms`, `1.5 min`, `7 d`. */
export function formatDuration(ms: number): string {
  const [unit, size] = durationUnits.find(([, size]) => ms >= size) ?? ['ms', 1];
  return `${(Math.round((ms / size) * 10) / 10).toLocaleString('en-US')} ${unit}`;
}
