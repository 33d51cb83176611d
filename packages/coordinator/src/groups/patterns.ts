/**
 * Matches topic names against members' patterns. Patterns use RE2 (https://github.com/google/re2/wiki/Syntax), which
 * matches in linear time without backtracking, so no pattern has exponential cost. The length and compiled size of a
 * pattern are limited, and each topic is matched only once: a new topic costs one match per pattern.
 */
import { DomainError } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import { RE2JS } from 're2js';

interface PatternLimits {
  readonly lengthMax: number;
  readonly instructionsMax: number;
}

const nativeLimits: PatternLimits = { lengthMax: 249, instructionsMax: 250 };
/** A Kafka client joins all its patterns into one. */
export const kafkaPatternLimits: PatternLimits = { lengthMax: 2_000, instructionsMax: 2_500 };
/** RE2's own limit, which includes nested repetitions. */
const repetitionsMax = 1_000;
/** Limits the cost of compiling a pattern, which has to be done before its instructions can be counted. */
const expandedMax = nativeLimits.lengthMax * repetitionsMax;
/** The size of the pattern cache. An evicted pattern is compiled and matched again when it is next used. */
const patternsMax = 500;
/** The work allowed between two yields, in instructions times characters. It takes about 2 ms. */
const sliceCostMax = 500_000;

interface Pattern {
  readonly program: RE2JS;
  /** The topic names from which `found` was computed. */
  seen: readonly string[];
  found: readonly string[];
}

export class TopicPatterns {
  readonly #patterns = new LRUCache<string, Pattern>({ max: patternsMax });
  readonly #limits: PatternLimits;

  constructor(limits: PatternLimits = nativeLimits) {
    this.#limits = limits;
  }

  /**
   * Returns the names that match the pattern in full, in their original order. `names` must be sorted in ascending
   * order, and must be the same array for as long as its contents are unchanged.
   */
  matching(text: string, names: readonly string[]): readonly string[] {
    for (const _ of this.lookAhead(text, names));
    return this.#patternOf(text).found;
  }

  /**
   * Does the work of `matching` ahead of time and in slices, so that the later call only reads the cache. Throws
   * INVALID_REQUEST for an invalid pattern.
   */
  *lookAhead(text: string, names: readonly string[]): Generator<void, void> {
    const pattern = this.#patternOf(text);
    const { program, seen } = pattern;
    if (seen === names) return;
    const matched = new Set(pattern.found);
    const instructions = program.programSize();
    const found: string[] = [];
    let cost = 0;
    let at = 0;
    for (const name of names) {
      while (at < seen.length && (seen[at] as string) < name) at++;
      const isNew = seen[at] !== name;
      if (isNew ? program.testExact(name) : matched.has(name)) found.push(name);
      if (isNew) cost += instructions * name.length;
      if (cost < sliceCostMax) continue;
      cost = 0;
      yield;
    }
    const isSame = found.length === matched.size && found.every((name) => matched.has(name));
    pattern.found = isSame ? pattern.found : found;
    pattern.seen = names;
  }

  /** Returns the cached pattern, or compiles it and evicts the least recently used one if the cache is full. */
  #patternOf(text: string): Pattern {
    const pattern = this.#patterns.get(text) ?? { program: compile(text, this.#limits), seen: [], found: [] };
    this.#patterns.set(text, pattern);
    return pattern;
  }
}

/** Throws INVALID_REQUEST unless FleetMQ's own client may subscribe to the pattern. */
export function assertNativePattern(text: string): void {
  if (text !== '') compile(text, nativeLimits);
}

function compile(text: string, { lengthMax, instructionsMax }: PatternLimits): RE2JS {
  if (text.length > lengthMax) throw refusal(`the pattern has ${text.length} characters; the limit is ${lengthMax}`);
  if (text.length * repetitionsOf(text) > expandedMax) throw tooLarge();
  let program: RE2JS;
  try {
    program = RE2JS.compile(text);
  } catch (error) {
    throw refusal(error instanceof Error ? error.message : String(error));
  }
  if (program.programSize() <= instructionsMax) return program;
  throw tooLarge();
}

/** Returns an upper bound for how often any part of the pattern is repeated. */
function repetitionsOf(text: string): number {
  const counts = [...text.matchAll(/(\d+),?\}/g)].map(([, count]) => Math.max(1, Number(count)));
  return counts.reduce((product, count) => Math.min(repetitionsMax, product * count), 1);
}

function tooLarge(): DomainError {
  return refusal('the pattern is too large once its repetitions are expanded');
}

function refusal(reason: string): DomainError {
  return new DomainError('INVALID_REQUEST', `topic_pattern: ${reason}`);
}
