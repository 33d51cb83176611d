/**
 * The levels and stored forms of `retention.granularity`. Below level 17, a `compact,delete` topic loses only whole
 * segments, and from there each record expires. Neither an upgrade nor a restore may change the rule of an existing topic,
 * so both give it a setting.
 */
import { type FeatureLevels, hasLevel } from './features.ts';

type Setting = readonly [name: string, value: string];

/** The level from which the default is `record`. */
export const recordExpiryLevel = { name: 'metadata.version', level: 17 } as const;

/** The level from which the setting can be stored. */
export const granularityLevel = { name: 'metadata.version', level: 20 } as const;

export const segmentGranularity: Setting = ['retention.granularity', 'segment'];

/**
 * Means `segmentGranularity` below level 20. Release 0.4.0 may still run there, and it cannot alter or restore a topic that
 * has an unknown setting. It stores and ignores this one, whose value is no version of Kafka.
 */
export const segmentMarker: Setting = ['message.format.version', '0.3.0'];

export function hasSegmentMarker(config: ReadonlyMap<string, string>): boolean {
  return config.get(segmentMarker[0]) === segmentMarker[1];
}

/** Returns the setting that keeps retention by segment at these levels, or undefined if that is their default. */
export function segmentSettingAt(levels: FeatureLevels): Setting | undefined {
  if (hasLevel(levels, granularityLevel)) return segmentGranularity;
  return hasLevel(levels, recordExpiryLevel) ? segmentMarker : undefined;
}

export function keepsSegments([name, value]: Setting): boolean {
  return [segmentGranularity, segmentMarker].some((each) => each[0] === name && each[1] === value);
}
