/**
 * Chooses the exit code of a service that refuses to run as it is configured. That is 2, which tells a supervisor not to restart it.
 * Some refusals end without a change to the settings, because a clock is corrected or a file appears. A supervisor that wants to
 * retry those names another code for them in a variable, so that no other program sees a change.
 *
 * It must never make a supervisor retry a removed server or a stale directory, which a later start might no longer detect.
 */
import { isDomainError } from '@fleetmq/shared';

/** Earlier releases refuse an unknown variable that begins with `FLEETMQ_`, which would prevent a rollback. */
const variable = 'FLEET_RETRY_EXIT_CODE';
const invalidConfigCode = 2;

export function refusalCode(error: unknown, environment: NodeJS.ProcessEnv = process.env): number {
  const retryCode = Number(environment[variable]);
  const isValid = Number.isInteger(retryCode) && retryCode > 0 && retryCode < 256;
  return isValid && mayPass(error) ? retryCode : invalidConfigCode;
}

/** A failed system call depends on the state of the machine, such as a volume that is not mounted yet. */
function mayPass(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return (isDomainError(error) && error.retriable) || 'syscall' in error || mayPass(error.cause);
}
