/** Says why a consumer is waiting for tiered storage, which it retries silently and without a limit. */
import type { Client, Consumer } from '@fleetmq/client';
import { type IdleNotice, say } from '../output/notices.ts';
import { type ConnectionOptions, ifAvailable } from '../session.ts';
import type { Terminal } from '../terminal.ts';

const checkMs = 6_000;

/** Reports each lasting problem once. It stops checking if none of the partitions is tiered. */
export function sayTieringProblems(
  terminal: Terminal,
  options: ConnectionOptions,
  { admin }: Client,
  consumer: Consumer,
): IdleNotice {
  let isReported = false;
  const check = async (): Promise<void> => {
    const partitions = consumer.assignment.map(({ topic, partition }) => ({ topic, partition }));
    if (partitions.length === 0) return;
    const logs = await ifAvailable(options, (bounds) =>
      admin.listOffsets(partitions, 'latest', { ...bounds, sizes: true }),
    );
    if (logs?.every(({ remoteBytes }) => remoteBytes === undefined)) clearInterval(timer);
    const problem = logs?.find(({ remoteBytes, tieringProblem }) => remoteBytes && tieringProblem)?.tieringProblem;
    if (problem !== undefined && !isReported) await say(terminal, options, `tiered storage: ${problem}`);
    isReported = problem !== undefined;
  };
  const timer = setInterval(() => void check(), checkMs);
  return { postpone: () => timer.refresh(), [Symbol.dispose]: () => clearInterval(timer) };
}
