/** How the state and the trend of a group are worded, in the list and on the group's own screen. */
import { formatDuration, formatRate, unknown } from '../format.ts';
import { Badge } from '../ui/layout.tsx';
import type { Trend } from './lag-trend.ts';

export function GroupState({ state }: { state: string }) {
  if (state === 'stable') return <Badge tone="good">Stable</Badge>;
  if (state === 'empty') return <Badge>Empty</Badge>;
  return <Badge tone="warning">{state === 'reconciling' ? 'Rebalancing' : state}</Badge>;
}

/** Marks a group whose members are Kafka clients, or whose last ones were. */
export function KafkaClients({ protocolType }: { protocolType: string }) {
  if (protocolType === '') return null;
  return (
    <>
      {' '}
      <Badge>Kafka ({protocolType})</Badge>
    </>
  );
}

export function trendText(trend: Trend): string {
  if (trend.kind === 'growing') return `+${formatRate(trend.perSecond)}`;
  if (trend.kind === 'shrinking') return `−${formatRate(trend.perSecond)}`;
  return trend.kind === 'measuring' ? unknown : 'Steady';
}

/** Consumers commit every few seconds, so one that has read everything still shows about this much lag. */
const commitLagMs = 10_000;

export function catchUpText(trend: Trend, memberCount: number, lagMs = Number.POSITIVE_INFINITY): string {
  if (trend.kind === 'caught up') return 'Caught up';
  if (memberCount === 0) return 'No members';
  if (trend.kind === 'growing') return 'Falling behind';
  if (trend.kind === 'shrinking') return `In ${formatDuration(Math.ceil(trend.catchUpMs / 1000) * 1000)}`;
  if (trend.kind === 'measuring') return 'Measuring…';
  return lagMs < commitLagMs ? 'Keeping up' : 'Not at this rate';
}
