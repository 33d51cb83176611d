/** The additional requirements of whole-cluster faults: adjustable clocks and rate-limited links. */
import { run } from '../command.ts';
import { missingBasics, missingRequirement as missingForControllers } from '../requirements.ts';

/** Describes a missing requirement and how to install it. Returns undefined if all are met. */
export async function missingFleetRequirement(): Promise<string | undefined> {
  return (
    (await missingForControllers()) ??
    (await missingBasics({ tc: 'iproute2', faketime: 'faketime' })) ??
    (await whyNoShaping())
  );
}

async function whyNoShaping(): Promise<string | undefined> {
  const name = `fmq-shape-${process.pid}`;
  try {
    await run('ip', ['netns', 'add', name]);
    const discipline = ['root', 'tbf', 'rate', '1mbit', 'burst', '16kb', 'latency', '400ms'];
    await run('tc', ['-netns', name, 'qdisc', 'add', 'dev', 'lo', ...discipline]);
    return undefined;
  } catch (error) {
    return `links cannot be rate-limited on this machine: ${(error as Error).message}`;
  } finally {
    await run('ip', ['netns', 'delete', name]).catch(() => undefined);
  }
}
