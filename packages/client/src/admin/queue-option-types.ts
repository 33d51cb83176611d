/** The types that the generated `queue-options.ts` is written in. */
import type { DescribeQueueResponse } from '@fleetmq/gen/client/queue';

/** All workers together start at most `max` attempts in any `perMs` milliseconds. */
export interface RateLimit {
  readonly max: number;
  readonly perMs: number;
}

/** What the client needs of a queue setting's declaration. It has no text, because browsers download it. */
export interface QueueOption<Name extends string = string> {
  readonly name: Name;
  /** The topic setting that it stands for. */
  readonly setting: string;
  readonly type: 'number' | 'choice' | 'topic' | 'rate';
  readonly defaultValue: string;
  readonly choices?: readonly string[];
  /** For a rate: the setting of its window. */
  readonly per?: string;
  /** Whether `false` stands for the default. */
  readonly takesFalse?: boolean;
  /** The field that reports a value other than the default. */
  readonly field?: Exclude<keyof DescribeQueueResponse, `$${string}`>;
  /** Whether 0 in that field is a value, instead of standing for the default. */
  readonly reportsZero?: boolean;
}
