/** The entry point of the child process that runs a SchemaChecker's jobs. */
import { serveJobs } from '@fleetmq/shared/runtime/job-process';
import { runSchemaJob } from './engine/run-job.ts';
import type { SchemaJobs } from './jobs.ts';

const clock = { monotonicMs: () => performance.now() };

serveJobs<SchemaJobs>((name, input) => runSchemaJob(name, input, clock));
