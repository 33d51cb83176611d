/**
 * Matches group members' topic patterns against the current topics. A pattern that is new to this broker is evaluated
 * in slices before it is needed, so that an expensive one does not block other calls.
 *
 * In secured mode, a member's pattern is stored together with its identity, and matches only the topics that this
 * identity may read. The coordinator treats the text as opaque, so its successor applies the same rights.
 */

import { assertNativePattern, type Group, kafkaPatternLimits, TopicPatterns } from '@fleetmq/coordinator';
import type { MetadataImage, TopicImage } from '@fleetmq/metadata';
import { type Authorizer, decodeSubject, encodeSubject, type Rights } from '@fleetmq/security';
import type { Timers } from '@fleetmq/shared';
import { nextSlice } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';

export interface TopicMatcherOptions {
  readonly image: Pick<MetadataImage, 'topics'>;
  readonly timers: Timers;
  /** Undefined in open mode. */
  readonly authorizer: Authorizer | undefined;
}

/** No valid pattern starts with this, so a client cannot forge an identity. */
const identityMark = ')';
const readableListsMax = 1_000;

/** Returns the text to store for a member's pattern, which `prepare` has accepted. */
export function patternFor({ restriction }: Rights, topicPattern: string): string {
  if (restriction === undefined || topicPattern === '') return topicPattern;
  return `${identityMark}${encodeSubject(restriction.subject)}\n${topicPattern}`;
}

export function splitPattern(stored: string): { readonly identity?: string; readonly pattern: string } {
  if (!stored.startsWith(identityMark)) return { pattern: stored };
  const end = stored.indexOf('\n');
  return { identity: stored.slice(identityMark.length, end), pattern: stored.slice(end + 1) };
}

/** The topics that one identity may read among those that match. */
interface Readable {
  readonly matches: readonly string[];
  readonly aclVersion: number;
  readonly topics: readonly string[];
}

export class TopicMatcher {
  readonly #options: TopicMatcherOptions;
  readonly #patterns = new TopicPatterns(kafkaPatternLimits);
  /** The list of topic names for which each group's patterns were last prepared. */
  readonly #preparedFor = new WeakMap<Group, readonly string[]>();
  readonly #readable = new LRUCache<string, Readable>({ max: readableListsMax });
  #topics: readonly TopicImage[] = [];
  #names: readonly string[] = [];

  constructor(options: TopicMatcherOptions) {
    this.#options = options;
  }

  /**
   * Returns the matching topics, sorted by name and without internal ones. Throws INVALID_REQUEST for an invalid
   * pattern.
   */
  matching(stored: string): readonly string[] {
    const { identity, pattern } = splitPattern(stored);
    const matches = this.#patterns.matching(pattern, this.#currentNames());
    const { authorizer } = this.#options;
    if (identity === undefined || authorizer === undefined) return matches;

    const { aclVersion } = authorizer;
    const known = this.#readable.get(stored);
    if (known?.matches === matches && known.aclVersion === aclVersion) return known.topics;
    const subject = decodeSubject(identity);
    const topics = matches.filter((resourceName) => {
      return authorizer.allows(subject, { operation: 'READ', resourceType: 'topic', resourceName });
    });
    this.#readable.set(stored, { matches, aclVersion, topics });
    return topics;
  }

  /** Await this before a new member joins with the pattern. Rejects with INVALID_REQUEST for an invalid pattern. */
  async prepare(topicPattern: string): Promise<void> {
    if (topicPattern === '') return;
    for (const _ of this.#patterns.lookAhead(topicPattern, this.#currentNames())) {
      await nextSlice(this.#options.timers);
    }
  }

  /** Like `prepare`, with the lower limits of FleetMQ's own client. */
  prepareNative(topicPattern: string): Promise<void> {
    assertNativePattern(topicPattern);
    return this.prepare(topicPattern);
  }

  /** Prepares the patterns of all members of a group. Await it before making any decision about the group. */
  async prepareGroup(group: Group | undefined): Promise<void> {
    const names = this.#currentNames();
    if (group === undefined || this.#preparedFor.get(group) === names) return;
    for (const pattern of new Set(
      [...group.members.values()].map((member) => splitPattern(member.topicPattern).pattern),
    )) {
      await this.prepare(pattern);
    }
    this.#preparedFor.set(group, names);
  }

  #currentNames(): readonly string[] {
    const topics = this.#options.image.topics();
    if (topics === this.#topics) return this.#names;
    const names = topics.filter(({ internal }) => !internal).map(({ name }) => name);
    const isSame = names.length === this.#names.length && names.every((name, index) => name === this.#names[index]);
    this.#topics = topics;
    if (!isSame) this.#names = names;
    return this.#names;
  }
}
