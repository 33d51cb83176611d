/**
 * The stored forms of `retention.granularity=segment`. Up to release 0.3.0, a `compact,delete` topic lost only whole segments, and
 * now each record expires. Neither a migration nor a restore may change the rule of such a topic, so both give it this setting.
 */

type Setting = readonly [name: string, value: string];

export const segmentGranularity: Setting = ['retention.granularity', 'segment'];

/** Means `segmentGranularity`, which cannot be stored below level 20. Its value is no version of Kafka. */
export const segmentMarker: Setting = ['message.format.version', '0.3.0'];

export function hasSegmentMarker(config: ReadonlyMap<string, string>): boolean {
  return config.get(segmentMarker[0]) === segmentMarker[1];
}

export function keepsSegments([name, value]: Setting): boolean {
  return [segmentGranularity, segmentMarker].some((each) => each[0] === name && each[1] === value);
}
