/** Planted bugs of idempotence: what a log remembers of its producers. */
import { Bookkeeper, ProducerTable } from '@fleetmq/log/sim';
import type { FleetMutant } from '../fleet-mutant.ts';
import { patch } from '../mutant.ts';

export const producerMutants: readonly FleetMutant[] = [
  {
    name: 'retries-stored-again',
    about: 'a batch that comes again is appended again (J9)',
    seed: 2,
    plant: () => patch(ProducerTable.prototype, 'check', () => () => undefined),
  },
  {
    name: 'producers-lost-in-restart',
    about: 'a log that is opened knows nothing of its producers (J9)',
    seed: 6,
    plant: () =>
      patch(Bookkeeper.prototype, 'rebuildProducers', () => async (memory) => {
        memory.clear();
      }),
  },
  {
    name: 'producers-kept-when-cut',
    about: 'a log that is cut remembers batches that are gone, and answers their retries with their old offsets (P15)',
    seed: 2,
    plant: () => {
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
