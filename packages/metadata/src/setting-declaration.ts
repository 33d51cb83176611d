/** What the declaration of a setting in topic-settings.ts or queue-settings.ts consists of. */

export const kib = 1024;
export const mib = 1024 * kib;
export const dayMs = 86_400_000;
/** The `max` of a setting that has no upper limit. */
export const safeMax = Number.MAX_SAFE_INTEGER;

export interface IntegerSetting {
  readonly kind: 'duration' | 'size' | 'count';
  readonly min: number;
  readonly max: number;
  /** The value that means "no limit", if the setting has one. */
  readonly unlimited?: -1;
  /** Whether a value above `max` is lowered to it instead of being refused. */
  readonly isCapped?: boolean;
}

export interface ChoiceSetting {
  readonly kind: 'choice';
  readonly choices: readonly string[];
  /** Whether the name of any topic but an internal one is a choice too. */
  readonly namesTopic?: boolean;
}

export type TopicSetting = (IntegerSetting | ChoiceSetting) & {
  readonly defaultValue: string;
  /**
   * The effect and the unit. A declaration writes them in Markdown, with links that are paths from the repository's root.
   * In `topicSettings`, this is plain text that also states the range.
   */
  readonly description: string;
  /** Whether it has no cluster-wide default. The settings of queues never have one, and need not say so. */
  readonly isPerTopic?: boolean;
  /**
   * Present if the default turns a feature off, and says what happens then, such as `means no limit`. A queue's option then also
   * takes `false`, and its flag takes `unlimited` if the default is -1, and otherwise `none`.
   */
  readonly off?: string;
};

/** How the client and the CLI set and show a queue's setting. */
export interface QueueOption {
  /** The option of `admin.queues.create` and `configure`. */
  readonly name: string;
  /** The flag of `fleetmq queue create` and `config`. */
  readonly flag: `--${string}`;
  /** The flag's help, without the default. */
  readonly help: string;
  /** What the option's TSDoc adds to the description. */
  readonly note?: string;
  /**
   * The field of DescribeQueueResponse that reports a value other than the default. It is a Duration for a duration, an optional
   * uint32 for a size or a count, a string for a topic, and a bool for the second of two choices. Under the option's name, such a
   * value also appears in `QueueConfig`. Every new option needs a field; the oldest ones are converted by hand.
   */
  readonly field?: string;
  /** The setting of a rate's window. The option is then `{ max, perMs }`, and stands for both settings. */
  readonly per?: string;
  /** Whether the option takes only numbers, although the setting has `off`. */
  readonly refusesFalse?: boolean;
}

export type QueueSetting = TopicSetting & {
  readonly option?: QueueOption;
};
