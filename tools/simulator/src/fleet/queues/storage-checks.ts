/**
 * Checks two rules inside the coordinators, where clients cannot: which formats they write, and what was due at the instant of a
 * lease. Evicted jobs are decoded from a copy of the state log, so that the check does not depend on their stand-ins.
 */
import {
  cursorsSlot,
  foldPage,
  isSuspect,
  type Job,
  partNameOf,
  Queue,
  QueueCoordinator,
  type QueueMoment,
  rankOf,
} from '@fleetmq/coordinator';
import type { JobTable } from '@fleetmq/coordinator/sim';
import { method, patch, together } from '../../mutants/mutant.ts';
import type { FleetWorld } from '../world.ts';

/** The records of pages and changes that one coordinator has applied, by their offsets. */
type StateLog = Map<number, Uint8Array>;

export function checkStorage(world: FleetWorld): Disposable {
  const logs = new WeakMap<QueueCoordinator | JobTable, StateLog>();
  const logOf = (owner: QueueCoordinator | JobTable): StateLog => {
    const log = logs.get(owner) ?? new Map();
    logs.set(owner, log);
    return log;
  };
  const undo = together(
    method(QueueCoordinator.prototype, 'apply').withArguments((args, coordinator) => {
      const [{ slot, value }, logOffset = 0] = args;
      if (value === undefined || slot === cursorsSlot || partNameOf(value) === undefined) return args;
      logOf(coordinator).set(logOffset, new Uint8Array(value));
      return args;
    }),
    method(QueueCoordinator.prototype, 'open').withAnswer((table, coordinator) => {
      logs.set(table, logOf(coordinator));
      return table;
    }),
    patch(Queue.prototype, 'lease', (real) => {
      return function (this: Queue, ...args) {
        const jobs: Job[] = Reflect.apply(real, this, args);
        judgePriorities(world, this, logOf(this.table), jobs, args[2]);
        return jobs;
      };
    }),
  );
  return { [Symbol.dispose]: undo };
}

/** A job with a key, a suspect and a job of another partition may have other reasons to wait. */
function judgePriorities(
  world: FleetWorld,
  queue: Queue,
  log: StateLog,
  leased: readonly Job[],
  moment: QueueMoment,
): void {
  const last = leased.at(-1);
  if (last === undefined || isSuspect(last) || moment.settings.priorityLevels === undefined) return;
  const higher = pendingJobsOf(queue, log, last.partition).filter((job) => rankOf(job) < rankOf(last));
  if (higher.some((job) => queue.table.evictedState(job)))
    world.counts.add('jobs: leases while a higher priority is evicted');
  const passed = higher.find((job) => job.dueMs <= moment.wallMs && job.key === 0 && !isSuspect(job));
  if (passed === undefined) return;
  const text = `offset ${last.offset} was leased before offset ${passed.offset}, which has priority ${passed.priority}`;
  world.fail('safety', 'no job passes a higher priority', text);
}

function pendingJobsOf({ table }: Queue, log: StateLog, partition: number): Job[] {
  const storedAt = (slot: number): Uint8Array => log.get(table.logOffsetOf(slot)) as Uint8Array;
  const all = table.pagesOf(partition).flatMap(({ jobs, summary, slot, changeSlots }) => {
    const stored = summary === undefined ? [] : foldPage(storedAt(slot), changeSlots.map(storedAt)).jobs;
    return [...jobs, ...stored.filter((job) => table.evictedState(job))];
  });
  return all.filter(({ state, offset }) => state === 'available' && offset < table.cursor(partition));
}
