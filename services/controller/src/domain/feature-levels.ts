/**
 * Works out which feature levels every node supports, and so which can be enabled. Enabling a level would lock out any
 * node that does not support it, so a node that does not respond is assumed not to.
 */
import {
  compareText,
  type FeatureLevels,
  features,
  levelOf,
  supportedFeatures,
  whatLevelBrings,
} from '@fleetmq/metadata';
import { DomainError, olderReleaseError, previousRelease } from '@fleetmq/shared';
import type { SetFeatures } from './commands.ts';

/** The feature levels that a node reports as supported. `features` is undefined if the node does not respond. */
export interface NodeFeatures {
  /** For example, "controller 2" or "broker 3". */
  readonly node: string;
  readonly features: FeatureLevels | undefined;
}

export interface FeatureReport {
  readonly name: string;
  /** The level in use. */
  readonly level: number;
  /** The highest level that every node supports, or 0 if a node does not respond. */
  readonly supportedLevel: number;
  /** The nodes that do not respond, or else those that keep `supportedLevel` below this node's own level. */
  readonly limitedBy: readonly string[];
  /** Describes what the next level adds. Empty if this node knows of no next level. */
  readonly next: string;
}

/**
 * Throws UNSUPPORTED_VERSION if the levels that a node supports show that it is older than the previous release. The state machine
 * must never call this, because it replays the registrations of such nodes.
 */
export function requireRecentRelease(node: string, supported: FeatureLevels): void {
  if (levelOf(supported, 'metadata.version') < previousRelease.level) throw olderReleaseError(node);
}

/** Returns one report per feature, sorted by name. */
export function reportFeatures(inUse: FeatureLevels, nodes: readonly NodeFeatures[]): readonly FeatureReport[] {
  const names = new Set([...Object.keys(features), ...inUse.keys()]);
  return [...names].sort(compareText).map((name) => reportOne(name, inUse, nodes));
}

function reportOne(name: string, inUse: FeatureLevels, nodes: readonly NodeFeatures[]): FeatureReport {
  const level = levelOf(inUse, name);
  const next = whatLevelBrings(name, level + 1);
  const silent = nodes.filter((each) => each.features === undefined).map(({ node }) => `${node} (not responding)`);
  if (silent.length > 0) return { name, level, supportedLevel: 0, limitedBy: silent, next };
  const own = levelOf(supportedFeatures, name);
  const levels = nodes.map((each) => levelOf(each.features ?? new Map(), name));
  const supportedLevel = Math.min(own, ...levels);
  const limitedBy = supportedLevel === own ? [] : nodes.filter((_, at) => levels[at] === supportedLevel);
  return { name, level, supportedLevel, limitedBy: limitedBy.map(({ node }) => node), next };
}

/**
 * Returns the command that enables `wanted` or, if it is empty, the highest levels that every node supports. Throws
 * INVALID_REQUEST for an unknown feature or a lower level. Throws UNSUPPORTED_VERSION or NOT_AVAILABLE, naming the
 * nodes that prevent the change.
 */
export function planFeatures(reports: readonly FeatureReport[], wanted: FeatureLevels): SetFeatures {
  const byName = new Map(reports.map((report) => [report.name, report]));
  const targets =
    wanted.size > 0 ? [...wanted] : reports.map(({ name, supportedLevel }): [string, number] => [name, supportedLevel]);
  for (const [name, level] of targets) {
    const report = byName.get(name);
    if (report === undefined) {
      throw new DomainError(
        'INVALID_REQUEST',
        `unknown feature "${name.slice(0, 64)}": expected ${[...byName.keys()].join(', ')}`,
      );
    }
    checkTarget(report, level);
  }
  return { kind: 'set-features', levels: new Map(targets) };
}

function checkTarget({ name, level: now, supportedLevel, limitedBy }: FeatureReport, level: number): void {
  if (supportedLevel === 0) {
    throw new DomainError(
      'NOT_AVAILABLE',
      `cannot determine which level of ${name} all nodes support: ${limitedBy.join(', ')}`,
    );
  }
  if (level < now) {
    throw new DomainError(
      'INVALID_REQUEST',
      `cannot lower ${name} from level ${now} to ${level}: feature levels only increase`,
    );
  }
  if (level <= supportedLevel) return;
  const why = limitedBy.length === 0 ? '' : `, limited by ${limitedBy.join(', ')}`;
  throw new DomainError(
    'UNSUPPORTED_VERSION',
    `cannot raise ${name} to ${level}: the highest supported level is ${supportedLevel}${why}`,
  );
}
