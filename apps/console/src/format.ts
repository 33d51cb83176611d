/** Formats numbers and times for display. Offsets, IDs and counts keep every digit. */
import { formatBytes as formatSize, formatDuration as formatSpan } from '@fleetmq/client/formats';

const grouped = new Intl.NumberFormat('en-US');
const compact = new Intl.NumberFormat('en-US', { notation: 'compact', maximumSignificantDigits: 3 });
const precise = new Intl.NumberFormat('en-US', {
  maximumFractionDigits: 2,
  maximumSignificantDigits: 4,
  roundingPriority: 'morePrecision',
});

/** Stands for a value that is not known. */
export const unknown = '–';

export function formatCount(count: number | bigint | undefined): string {
  return count === undefined ? unknown : grouped.format(count);
}

/** Such as `1 record` or `1,200 records`. */
export function plural(count: number | bigint, noun: string): string {
  return `${formatCount(count)} ${noun}${Number(count) === 1 ? '' : 's'}`;
}

/** Rounds to three digits, for measurements and chart axes. */
export function formatRounded(value: number): string {
  return compact.format(value);
}

/** Keeps every digit before the decimal point, for a result that the user has computed. */
export function formatNumber(value: number): string {
  return precise.format(value);
}

export function formatRate(perSecond: number | undefined): string {
  return perSecond === undefined ? unknown : `${formatRounded(Math.round(perSecond * 10) / 10)}/s`;
}

export function formatBytes(bytes: number | undefined): string {
  return bytes === undefined ? unknown : formatSize(bytes);
}

export function formatDuration(ms: number | undefined): string {
  return ms === undefined ? unknown : formatSpan(ms);
}

/** The local time as `2030-01-31 12:00:00.000`. A producer can set a timestamp that no date can hold. */
export function formatTime(ms: number): string {
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return Number.isNaN(local.getTime()) ? String(ms) : local.toISOString().replace('T', ' ').slice(0, -1);
}

/** Converts a protobuf Duration or Timestamp to milliseconds. */
export function toMs(time: { readonly seconds: bigint; readonly nanos: number } | undefined): number | undefined {
  return time && Number(time.seconds) * 1000 + time.nanos / 1e6;
}

/** Lists partitions by topic, such as `orders 0, 1; users 3`. */
export function formatPartitions(partitions: readonly { topic: string; partition: number }[]): string {
  const byTopic = [...Map.groupBy(partitions, ({ topic }) => topic)];
  return byTopic.map(([topic, list]) => `${topic} ${list.map(({ partition }) => partition).join(', ')}`).join('; ');
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
