/** The headers and limits of jobs, which the programs that add them share with the queue coordinator. */

/** The delay after the append, in milliseconds, as decimal digits. */
export const jobDelayHeader = 'fleetmq-delay-ms';
/** The ID by which duplicates are dropped, as UTF-8. */
export const jobIdHeader = 'fleetmq-job-id';

/** 30 days. A delayed job keeps all later records of its partition on disk. */
export const jobDelayMaxMs = 2_592_000_000;
export const jobIdBytesMax = 200;
/** The number of characters of an error that are kept. */
export const jobErrorLengthMax = 1_000;
/** The limit on the jobs that one call leases, reports, lists, retries or discards. */
export const jobsPerCallMax = 1_000;
