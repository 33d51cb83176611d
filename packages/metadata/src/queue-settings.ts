/**
 * Declares the settings that only job queues have. Validation, the coordinator's values, DescribeQueue, the client's options, the
 * flags of `fleetmq queue` and the manual are all derived from this table. Run `npm run generate` after a change.
 */
import { jobAttemptsMax, jobDelayMaxMs, jobPriorityLevelsMax, longJobDelayMaxMs } from '@fleetmq/shared';
import { dayMs, type QueueSetting } from './setting-declaration.ts';

export const queueDeclarations = {
  'queue.attempts': {
    kind: 'count',
    min: 1,
    max: jobAttemptsMax,
    defaultValue: '3',
    description: 'How many times a job may fail before it is dead.',
    option: { name: 'attempts', flag: '--attempts', help: 'how many times a job may fail before it is dead' },
  },
  'queue.backoff.ms': {
    kind: 'duration',
    min: 0,
    max: jobDelayMaxMs,
    defaultValue: '1000',
    description: "The delay before a job's first retry, in milliseconds. It doubles with each further failure.",
    option: { name: 'backoffMs', flag: '--backoff', help: 'the delay before the first retry, which then doubles' },
  },
  'queue.backoff.max.ms': {
    kind: 'duration',
    min: 0,
    max: jobDelayMaxMs,
    defaultValue: String(60 * 60_000),
    description:
      'The backoff stops doubling at this many milliseconds. If `queue.backoff.ms` is longer, every retry waits that long instead.',
    option: { name: 'maxBackoffMs', flag: '--max-backoff', help: 'the delay at which the backoff stops doubling' },
  },
  'queue.lease.ms': {
    kind: 'duration',
    min: 1_000,
    max: dayMs,
    defaultValue: '20000',
    description:
      'A job is delivered again if its worker is silent for this many milliseconds. Setting it turns off [early expiry](docs/using/queues.md#running-workers).',
    option: { name: 'leaseMs', flag: '--lease', help: 'deliver a job again if its worker is silent for this long' },
  },
  'queue.deduplication.ms': {
    kind: 'duration',
    min: 0,
    max: jobDelayMaxMs,
    defaultValue: String(dayMs),
    description: "How long a job's ID is remembered after the job has completed, in milliseconds.",
    option: { name: 'deduplicationMs', flag: '--deduplication', help: "how long a completed job's ID is remembered" },
  },
  'queue.rate.max': {
    kind: 'count',
    min: 0,
    max: 1_000_000_000,
    defaultValue: '0',
    description: 'How many attempts all workers together may start within `queue.rate.ms`.',
    off: 'means no limit',
    option: {
      name: 'rateLimit',
      flag: '--rate-limit',
      help: 'how often all workers together start jobs: 10/s, 500/15m or none',
      per: 'queue.rate.ms',
    },
  },
  'queue.rate.ms': {
    kind: 'duration',
    min: 1,
    max: jobDelayMaxMs,
    defaultValue: '1000',
    description: 'The sliding window of `queue.rate.max`, in milliseconds.',
  },
  'queue.results.ms': {
    kind: 'duration',
    min: 0,
    max: jobDelayMaxMs,
    defaultValue: '0',
    description: "How long a finished job's result is kept, in milliseconds.",
    off: 'keeps none',
    option: {
      name: 'keepResultsMs',
      flag: '--keep-results',
      help: "how long a finished job's result is kept, or none",
      refusesFalse: true,
      note: '`queue.result` and `queue.job` know a finished job for this long.',
    },
  },
  'queue.dead.ms': {
    kind: 'duration',
    min: 0,
    max: longJobDelayMaxMs,
    unlimited: -1,
    defaultValue: '-1',
    description: 'A dead job is removed after this many milliseconds.',
    off: 'keeps it until it is retried or discarded',
    option: {
      name: 'keepDeadMs',
      flag: '--keep-dead',
      help: 'how long a dead job is kept, or unlimited',
      field: 'keepDead',
    },
  },
  'queue.dead.max': {
    kind: 'count',
    min: 0,
    max: 100_000_000,
    unlimited: -1,
    defaultValue: '-1',
    description: 'Only this many dead jobs are kept, and the oldest are removed.',
    off: 'keeps any number',
    option: {
      name: 'keepDeadCount',
      flag: '--keep-dead-count',
      help: 'how many of the newest dead jobs are kept, or unlimited',
      field: 'deadMax',
    },
  },
  'queue.priority.levels': {
    kind: 'count',
    min: 1,
    max: jobPriorityLevelsMax,
    defaultValue: '1',
    description:
      'How many [priorities](docs/using/queues.md#priorities) jobs can have. Priority 1 runs first, and a job without one runs last.',
    option: {
      name: 'priorityLevels',
      flag: '--priority-levels',
      help: `how many priorities jobs can have, up to ${jobPriorityLevelsMax}`,
      field: 'priorityLevels',
    },
  },
  'queue.running.max': {
    kind: 'count',
    min: 0,
    max: 100_000,
    defaultValue: '0',
    description: 'How many jobs all workers together may run at once.',
    off: 'means no limit',
    option: {
      name: 'runningLimit',
      flag: '--running-limit',
      help: 'how many jobs all workers together may run at once, or none',
      field: 'runningMax',
    },
  },
  'queue.order': {
    kind: 'choice',
    choices: ['due', 'added'],
    defaultValue: 'due',
    description:
      'With `due`, due jobs [start](docs/using/queues.md#order) by their due times, and with `added` in the order of adding. After a change, the jobs that the queue has already read keep their turns.',
    option: {
      name: 'order',
      flag: '--order',
      help: 'start due jobs by due time, or as they were added',
      field: 'startsInOrderAdded',
    },
  },
  'queue.stream.topic': {
    kind: 'choice',
    choices: [''],
    namesTopic: true,
    defaultValue: '',
    description:
      'The topic to which running jobs [write their output](docs/reference/queues.md#stream-a-jobs-output) in chunks. It cannot be a queue, a compacted topic or an internal one.',
    off: 'turns streaming off',
    option: {
      name: 'streamTopic',
      flag: '--stream-topic',
      help: 'the topic to which jobs write their output in chunks, or none',
      field: 'streamTopic',
      note: '`job.write` writes to it. You create the topic yourself, and queues may share one.',
    },
  },
  'queue.paused': {
    kind: 'choice',
    choices: ['false', 'true'],
    defaultValue: 'false',
    description: 'While `true`, no job is leased. Jobs can still be added, and running ones finish.',
  },
} as const satisfies Record<`queue.${string}`, QueueSetting>;
