/** Mutants of idempotence: the producer state that a log keeps. */
import { Bookkeeper, ProducerTable } from '@fleetmq/log/sim';
import type { FleetMutant } from '../fleet-mutant.ts';
import { patch } from '../mutant.ts';
import { truncateWithoutWrites, unreplicatedWrites } from '../scripts/replicas.ts';

export const producerMutants: readonly FleetMutant[] = [
  {
    name: 'retries-stored-again',
    about: 'a retried batch is appended again (J9)',
    caughtBy: 'the history of records is in order',
    seed: 2,
    apply: () => patch(ProducerTable.prototype, 'check', () => () => undefined),
  },
  {
    name: 'producers-lost-in-restart',
    about: 'a log that is truncated after a restart has no producer state (J9)',
    caughtBy: 'replicas are equal below their watermarks',
    fixed: unreplicatedWrites,
    script: truncateWithoutWrites,
    apply: () =>
      patch(Bookkeeper.prototype, 'rebuildProducers', () => async (memory) => {
        memory.clear();
      }),
  },
  {
    name: 'producers-kept-when-cut',
    about: 'a truncated log remembers the removed batches, and returns their old offsets to retries (P15)',
    caughtBy: 'replicas are equal below their watermarks',
    seed: 2,
    apply: () => {
      const opened = new WeakSet<Bookkeeper>();
      return patch(
        Bookkeeper.prototype,
        'rebuildProducers',
        (real) =>
          async function rebuildProducers(this: Bookkeeper, memory, upTo) {
            if (opened.has(this)) return;
            opened.add(this);
            await (real.call(this as never, memory as never, upTo as never) as Promise<void>);
          },
      );
    },
  },
];
