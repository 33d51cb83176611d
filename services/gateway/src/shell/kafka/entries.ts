/** Serves the entries of a request that each need a call of their own, within one deadline and one memory budget. */
import { mapConcurrently } from '@fleetmq/shared';
import { type KafkaCall, timeoutDefaultMs } from './session.ts';

const concurrency = 8;

/** Returns the results in order. `serve` passes `bounds` to `session.call`, which fails at once after the deadline. */
export async function mapEntries<Entry, Result>(
  { session, budget }: KafkaCall,
  entries: Iterable<Entry>,
  serve: (entry: Entry, bounds: { readonly deadlineMs: number }) => Promise<Result>,
): Promise<Result[]> {
  const { clock } = session.node.ports;
  const endMs = clock.monotonicMs() + timeoutDefaultMs;
  return await mapConcurrently([...entries], concurrency, async (entry) => {
    const result = budget.charge(await serve(entry, { deadlineMs: endMs - clock.monotonicMs() }));
    await session.pace();
    return result;
  });
}
