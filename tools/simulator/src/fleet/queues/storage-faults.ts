/**
 * Faults of the queues' state log that a small cluster would not have otherwise. Its commits fit in one batch, so no failover
 * splits them, and its pages are read from memory, so nothing happens during a load.
 */
import { CoordinatorHost, Producer } from '@fleetmq/broker/sim';
import { JobTable } from '@fleetmq/coordinator/sim';
import { DomainError, queuesTopic } from '@fleetmq/shared';
import { method, patch, together } from '../../mutants/mutant.ts';
import type { BrokerSeat } from '../broker-seat.ts';
import type { FleetWorld } from '../world.ts';

/**
 * Gives each record of a commit its own batch, and rejects one after the first, as a full write buffer does. The coordinator is then
 * replaced by one that replays that prefix. `rate` is the chance for each gap between two records.
 */
export function tearCommits(world: FleetWorld, rate: number): Disposable {
  const random = world.random('torn commits');
  /** How many more records of the current commit are appended, if it is torn. */
  let keptCount: number | undefined;
  const undo = together(
    method(JobTable.prototype, 'changes').withAnswer((records) => {
      const index = world.isHealed ? -1 : records.findIndex((_, each) => each > 0 && random.next() < rate);
      keptCount = index < 0 ? undefined : index;
      return records;
    }),
    method(CoordinatorHost, 'load').withArguments(([options]) => {
      if (options.kind.topic !== queuesTopic) return [options];
      const get = (): number | undefined => (keptCount === undefined ? options.kind.batchBytes : 1);
      return [{ ...options, kind: Object.defineProperty({ ...options.kind }, 'batchBytes', { get }) }];
    }),
    // A call appends all of its batches before it first waits.
    method(CoordinatorHost.prototype, 'call').withAnswer((answer) => {
      keptCount = undefined;
      return answer;
    }),
    patch(Producer.prototype, 'appendBatch', (real) => {
      return function (this: Producer, ...args) {
        if (keptCount === undefined || keptCount-- > 0) return Reflect.apply(real, this, args);
        const [, , report] = args;
        world.counts.add('jobs: commits torn');
        world.trace.note('queue commit torn');
        report(new DomainError('NOT_AVAILABLE', 'the simulator has rejected this batch'));
      };
    }),
  );
  return { [Symbol.dispose]: undo };
}

/** Delays each record that a queue's coordinator reads back, until the faults end. */
export function slowLoads(world: FleetWorld, seats: readonly BrokerSeat[], delayMaxMs: number): Disposable {
  const random = world.random('slow loads');
  const undo = method(CoordinatorHost, 'load').withAwaited((host, [{ replica }]) => {
    const seat = seats.find(({ life }) => life?.node?.partitions.byName(queuesTopic, replica.partition) === replica);
    const process = seat?.life?.process;
    if (process === undefined) return host;
    const valueAt = host.valueAt.bind(host);
    host.valueAt = async (offset) => {
      if (!world.isHealed) await new Promise<void>((resolve) => process.after(random.next() * delayMaxMs, resolve));
      return await valueAt(offset);
    };
    return host;
  });
  return { [Symbol.dispose]: undo };
}
