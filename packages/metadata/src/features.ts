/**
 * Features are cluster-wide formats and behaviours that have levels. A node supports levels up to the one in this
 * table, and the cluster uses the level that its metadata specifies. An operator raises a level with a command, which
 * succeeds only once every node supports that level (KIP-584). Until then nothing is written that an older node cannot
 * read, so a cluster can be upgraded one node at a time and rolled back.
 *
 * Invariants: levels in use never decrease, and a feature that is absent from the metadata is at level 1.
 */
import { DomainError } from '@fleetmq/shared';
import { compareText } from './values.ts';

interface Feature {
  /** The highest level that this version supports. */
  readonly level: number;
  /** What each level above `servedLevel` adds. */
  readonly brings: Readonly<Record<number, string>>;
}

export const features = {
  'metadata.version': {
    level: 25,
    brings: { 25: 'more replicas for early topics when separate brokers are added' },
  },
} as const satisfies Record<string, Feature>;

export type FeatureName = keyof typeof features;
export type FeatureLevels = ReadonlyMap<string, number>;

const lowestLevel = 1;

/** The lowest level at which a node serves. The controllers migrate older metadata to it when they start. */
export const servedLevel = { name: 'metadata.version', level: 24 } as const;

/** The level at which early topics get more replicas on separate brokers. An older controller would not record that an operator has canceled that. */
export const raisingLevel = { name: 'metadata.version', level: 25 } as const;

/** The highest supported level of each feature, sorted by name. A node advertises these to the controllers. */
export const supportedFeatures: FeatureLevels = new Map(
  Object.entries(features)
    .map(([name, { level }]): [string, number] => [name, level])
    .sort(([left], [right]) => compareText(left, right)),
);

export function levelOf(levels: FeatureLevels, name: string): number {
  return levels.get(name) ?? lowestLevel;
}

export function hasLevel(
  inUse: FeatureLevels,
  { name, level }: { readonly name: FeatureName; readonly level: number },
): boolean {
  return levelOf(inUse, name) >= level;
}

/** Returns a human-readable description of what a level adds, or an empty string for an unknown level. */
export function whatLevelBrings(name: string, level: number): string {
  const known: Readonly<Record<string, Feature>> = features;
  return known[name]?.brings[level] ?? '';
}

/** Describes the first level in `inUse` that exceeds `supported`. Returns undefined if all are supported. */
export function unsupportedFeature(inUse: FeatureLevels, supported: FeatureLevels): string | undefined {
  for (const [name, level] of inUse) {
    const known = levelOf(supported, name);
    if (known < level) return `${name} is at level ${level}, and ${known} is the highest that is known`;
  }
  return undefined;
}

/**
 * Throws UNSUPPORTED_VERSION if the cluster has not reached this level, or NOT_AVAILABLE while it is below `servedLevel`. `what`
 * names the operation that needs the level.
 */
export function requireLevel(
  inUse: FeatureLevels,
  { name, level, what }: { readonly name: FeatureName; readonly level: number; readonly what: string },
): void {
  const now = levelOf(inUse, name);
  if (now >= level) return;
  const need = `${what} needs ${name} ${level}, and the cluster is at ${now}`;
  if (hasLevel(inUse, servedLevel))
    throw new DomainError('UNSUPPORTED_VERSION', `${need}: run "fleetmq cluster upgrade" once all nodes are upgraded`);
  const migration = "see the controllers' logs for the state of their migration";
  throw new DomainError('NOT_AVAILABLE', `${need}: ${migration}, or run "fleetmq cluster upgrade" if they run 0.9.0`);
}
