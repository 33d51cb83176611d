/** Counts what coordinators store, evict and load, which no client can see. It must never change what they do. */
import {
  cursorsSlot,
  type JobResult,
  MemoryPool,
  type PoolMember,
  partNameOf,
  Queue,
  QueueCoordinator,
  ResultIndex,
  SpilledIds,
} from '@fleetmq/coordinator';
import { JobTable, Paging, Results } from '@fleetmq/coordinator/sim';
import { method, patch, together } from '../../mutants/mutant.ts';
import type { FleetWorld } from '../world.ts';

type Count = (name: string, count?: number) => void;

export function countStorage({ counts }: FleetWorld): Disposable {
  const count: Count = (name, number) => counts.add(`jobs: ${name}`, number);
  const counters = [countRecords, countPaging, countResults, countSpills, countPool, countLateCompletions];
  return { [Symbol.dispose]: together(...counters.map((start) => start(count))) };
}

export function isChange(value: Uint8Array, slot: number): boolean {
  return slot !== cursorsSlot && partNameOf(value)?.isChange === true;
}

function countRecords(count: Count): () => void {
  return together(
    method(JobTable.prototype, 'onStored').withArguments((args, table) => {
      const [{ slot, value }] = args;
      if (value !== undefined && isChange(value, slot)) count('change records');
      for (const page of table.pages()) if (page.slot === slot && page.changeSlots.length > 0) count('pages folded');
      return args;
    }),
    method(QueueCoordinator.prototype, 'restore').withArguments((args) => {
      const [, firstSlot, values] = args;
      count('change records restored', values.filter((value, index) => isChange(value, firstSlot + index)).length);
      return args;
    }),
  );
}

function countPaging(count: Count): () => void {
  const countEvicted = (table: JobTable): number => [...table.pages()].filter(({ summary }) => summary).length;
  return together(
    method(Paging.prototype, 'evict').withAnswer((jobs) => {
      count('evicted', jobs.length);
      return jobs;
    }),
    method(Paging.prototype, 'load').withAnswer(() => count('pages loaded')),
    method(JobTable.prototype, 'replace').withArguments((args) => {
      const [, jobs, summary] = args;
      if (jobs.length > 0 && summary !== undefined) count('pages evicted in part');
      return args;
    }),
    method(QueueCoordinator.prototype, 'open').withAnswer((table) => {
      count('pages evicted in a replay', countEvicted(table));
      count('result blocks evicted in a replay', table.evictedResults.length);
      return table;
    }),
    method(QueueCoordinator.prototype, 'reads').withAnswer(function* (reads) {
      for (const read of reads) {
        yield read;
        count('pages read again after a replay');
      }
    }),
  );
}

function countResults(count: Count): () => void {
  /** Only a merge appends a result that has been in another block. */
  const removed = new WeakSet<JobResult>();
  return together(
    method(ResultIndex.prototype, 'evict').withAnswer(() => count('result blocks evicted')),
    method(Results.prototype, 'load').withAnswer(() => count('result blocks loaded')),
    method(ResultIndex.prototype, 'delete').withArguments((args) => {
      for (const result of args[0].results) removed.add(result);
      return args;
    }),
    method(ResultIndex.prototype, 'append').withArguments((args) => {
      if (removed.has(args[1])) count('results merged');
      return args;
    }),
  );
}

function countSpills(count: Count): () => void {
  /** The coordinators that have spilled. Any other has all its segments from a replay. */
  const spillers = new WeakSet<SpilledIds>();
  return together(
    method(SpilledIds.prototype, 'addSegment').withArguments((args, spilledIds) => {
      spillers.add(spilledIds);
      count('IDs spilled', args[0].idCount);
      return args;
    }),
    method(SpilledIds.prototype, 'find').withAnswer((job, spilledIds) => {
      if (job !== undefined) count(spillers.has(spilledIds) ? 'spilled IDs found' : 'spilled IDs found after a replay');
      return job;
    }),
  );
}

function countPool(count: Count): () => void {
  const lastUsers = new WeakMap<MemoryPool, PoolMember>();
  const othersBytes = (pool: MemoryPool): number => pool.cachedBytes - Math.ceil(lastUsers.get(pool)?.cachedBytes ?? 0);
  return together(
    method(MemoryPool.prototype, 'update').withArguments((args, pool) => {
      lastUsers.set(pool, args[0]);
      return args;
    }),
    patch(MemoryPool.prototype, 'shrink', (real) => {
      return function (this: MemoryPool) {
        const before = othersBytes(this);
        Reflect.apply(real, this, []);
        if (othersBytes(this) < before) count('evictions for another queue');
      };
    }),
  );
}

function countLateCompletions(count: Count): () => void {
  return patch(Queue.prototype, 'report', (real) => {
    return function (this: Queue, ...args) {
      const isLate = this.table.getLoaded(args[1])?.state === 'available';
      const isAccepted: boolean = Reflect.apply(real, this, args);
      if (isLate && isAccepted) count('late completions accepted');
      return isAccepted;
    };
  });
}
