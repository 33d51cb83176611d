/** The settings that only job queues have, as typed values. They have no cluster-wide defaults. */
import { settingsWithOptions } from './queue-options.ts';
import { queueDeclarations } from './queue-settings.ts';
import type { TopicImage } from './values.ts';

type Declarations = typeof queueDeclarations;
type WithField = Extract<Declarations[keyof Declarations], { readonly option: { readonly field: string } }>;

/** The type of a value other than the default. */
type ChangedValue<Setting extends WithField> = Setting extends { readonly namesTopic: true }
  ? string
  : Setting extends { readonly choices: readonly (infer Choice)[] }
    ? Exclude<Choice, Setting['defaultValue']>
    : number;

/** The settings whose options declare a `field`, such as `keepDeadMs`. Each is absent while it has its default. */
type OptionalSettings = { readonly [Setting in WithField as Setting['option']['name']]?: ChangedValue<Setting> };

export interface QueueConfig extends OptionalSettings {
  readonly attempts: number;
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
  readonly leaseMs: number;
  readonly deduplicationMs: number;
  readonly rateLimit: { readonly max: number; readonly perMs: number } | undefined;
  readonly keepResultsMs: number;
  readonly isPaused: boolean;
}

/** The `config` values must already have been validated. */
export function effectiveQueueConfig({ config }: Pick<TopicImage, 'config'>): QueueConfig {
  const text = (name: keyof Declarations): string => config.get(name) ?? queueDeclarations[name].defaultValue;
  const max = Number(text('queue.rate.max'));
  return {
    attempts: Number(text('queue.attempts')),
    backoffMs: Number(text('queue.backoff.ms')),
    backoffMaxMs: Number(text('queue.backoff.max.ms')),
    leaseMs: Number(text('queue.lease.ms')),
    deduplicationMs: Number(text('queue.deduplication.ms')),
    rateLimit: max === 0 ? undefined : { max, perMs: Number(text('queue.rate.ms')) },
    keepResultsMs: Number(text('queue.results.ms')),
    isPaused: text('queue.paused') === 'true',
    ...optionalSettingsIn(config),
  };
}

function optionalSettingsIn(config: TopicImage['config']): OptionalSettings {
  const values: Record<string, string | number> = {};
  for (const { name, kind, defaultValue, option } of settingsWithOptions) {
    const text = config.get(name) ?? defaultValue;
    if (option.field === undefined || text === defaultValue) continue;
    values[option.name] = kind === 'choice' ? text : Number(text);
  }
  return values;
}
