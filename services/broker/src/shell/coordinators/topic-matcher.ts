/**
 * Matches group members' topic patterns against the current topics. A pattern that is new to this broker is evaluated
 * in slices before it is needed, so that an expensive one does not block other calls.
 */
import { type Group, TopicPatterns } from '@fleetmq/coordinator';
import type { MetadataImage, TopicImage } from '@fleetmq/metadata';
import type { Timers } from '@fleetmq/shared';

export interface TopicMatcherOptions {
  readonly image: Pick<MetadataImage, 'topics'>;
  readonly timers: Timers;
}

export class TopicMatcher {
  readonly #options: TopicMatcherOptions;
  readonly #patterns = new TopicPatterns();
  /** For which names the patterns of a group were prepared last. */
  readonly #preparedFor = new WeakMap<Group, readonly string[]>();
  #topics: readonly TopicImage[] = [];
  #names: readonly string[] = [];

  constructor(options: TopicMatcherOptions) {
    this.#options = options;
  }

  /** By name; never the cluster's own. INVALID_REQUEST for what is no pattern. */
  matching(topicPattern: string): readonly string[] {
    return this.#patterns.matching(topicPattern, this.#currentNames());
  }

  /** To be awaited before a new member joins with this pattern. INVALID_REQUEST. */
  async prepare(topicPattern: string): Promise<void> {
    if (topicPattern === '') return;
    for (const _ of this.#patterns.lookAhead(topicPattern, this.#currentNames())) {
      await new Promise<void>((resolve) => void this.#options.timers.after(0, resolve));
    }
  }

  /** The same for all members of a group, before anything is decided about it. */
  async prepareGroup(group: Group | undefined): Promise<void> {
    const names = this.#currentNames();
    if (group === undefined || this.#preparedFor.get(group) === names) return;
    for (const pattern of new Set([...group.members.values()].map((member) => member.topicPattern))) {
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
