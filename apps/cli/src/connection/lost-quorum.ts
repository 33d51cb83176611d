/** Explains a failure that a missing controller leader has caused. Retrying does not help if most controllers are lost. */
import type { Condition } from '@fleetmq/client';
import { CommandError, describeFailure } from '../failure.ts';
import { pageUrl } from '../manual.ts';

const symptoms: readonly string[] = ['NOT_AVAILABLE', 'TIMEOUT'];
const causes: readonly string[] = ['NO_CONTROLLER_LEADER', 'GATEWAY_CUT_OFF'];

/** Returns the error unchanged unless the cluster's conditions explain it. The code and the exit code stay the same. */
export async function explainLostQuorum(
  error: unknown,
  readConditions: () => Promise<readonly Condition[] | undefined>,
): Promise<unknown> {
  const failure = describeFailure(error);
  if (!symptoms.includes(failure.code)) return error;
  const cause = (await readConditions())?.find(({ code }) => causes.includes(code));
  if (cause === undefined) return error;
  const details = [...(failure.details ?? [])];
  if (!failure.message.includes(cause.message)) details.push(`  ${cause.message}`);
  const steps = [`${cause.remedy} (see ${pageUrl(cause.runbook)})`];
  // A command's own advice says how to resume it, and a request that has timed out may still take effect.
  const staysUseful = error instanceof CommandError || failure.code === 'TIMEOUT';
  if (staysUseful && failure.advice !== undefined) steps.push(`afterward: ${failure.advice}`);
  return new CommandError({ ...failure, details, advice: steps.join('; ') });
}
