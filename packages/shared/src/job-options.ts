/** The headers and limits of the job options that need `metadata.version` 20. All values are UTF-8 text. */

/** Decimal digits from 1, which runs first. A queue without priority levels ignores it. */
export const jobPriorityHeader = 'fleetmq-job-priority';
/** Decimal digits, which replace `queue.attempts`. */
export const jobAttemptsHeader = 'fleetmq-job-attempts';
/** `fixed:MS` or `exponential:MS`, which replaces `queue.backoff.ms`. */
export const jobBackoffHeader = 'fleetmq-job-backoff';
/** `keep` or `replace`. The job's ID then conflicts only with a job that is waiting or delayed. */
export const jobIfPendingHeader = 'fleetmq-job-if-pending';

/** 366 days. */
export const longJobDelayMaxMs = 31_622_400_000;
export const jobPriorityLevelsMax = 8;
export const jobAttemptsMax = 1_000_000;
export const jobProgressBytesMax = 4_096;
