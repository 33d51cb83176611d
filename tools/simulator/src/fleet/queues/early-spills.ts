/**
 * Makes the queues that have a ledger spill their IDs early. A real queue waits until it has hundreds, and until they take much of
 * its memory, which no run reaches. Only the decision to start a spill is changed.
 */
import { QueueRunner } from '@fleetmq/broker/sim';
import { QueueMemory } from '@fleetmq/coordinator';
import { method, patchGetter, together } from '../../mutants/mutant.ts';
import { type FleetWorld, queueName } from '../world.ts';

/** The pause after a spill that has found nothing to move. */
const restMs = 2_000;

/** A queue spills whenever its pages have `idsMin` IDs of finished jobs. */
export function spillEarly({ scheduler }: FleetWorld, idsMin: number): Disposable {
  const runners = new WeakMap<object, QueueRunner>();
  const restsUntilMs = new WeakMap<QueueMemory, number>();
  const isDue = (memory: QueueMemory): boolean => {
    const runner = runners.get(memory);
    if (runner === undefined || scheduler.time.nowMs < (restsUntilMs.get(memory) ?? 0)) return false;
    return runner.queue.index.rememberedCount >= idsMin;
  };
  const undo = together(
    method(QueueRunner.prototype, 'apply').withArguments((args, runner) => {
      if (runner.topic.name.startsWith(queueName)) runners.set(runner.queue.memory, runner);
      return args;
    }),
    method(QueueMemory.prototype, 'restFromSpilling').withArguments((args, memory) => {
      restsUntilMs.set(memory, scheduler.time.nowMs + restMs);
      return args;
    }),
    patchGetter(QueueMemory.prototype, 'wantsSpill', (wantsSpill, memory) => wantsSpill || isDue(memory)),
  );
  return { [Symbol.dispose]: undo };
}
