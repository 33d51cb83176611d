/**
 * Runs tasks on several threads. Each task is as deterministic as it is alone, but their completion order is not. When
 * every event is printed, all tasks run in this thread.
 */
import { Worker } from 'node:worker_threads';
import { type Done, perform, type Task } from './tasks.ts';

/** Nearly all of a run's allocations are short-lived, so a larger young generation reduces copying. */
const youngMebibytes = 96;

export interface PoolOptions {
  readonly workers: number;
  /** Called after each task. Return false to start no more tasks. */
  readonly onDone: (done: Done) => boolean;
  readonly print?: ((line: string) => void) | undefined;
}

/** Resolves when all started tasks have finished. Rejects if a task throws. */
export async function performAll(tasks: Iterable<Task>, options: PoolOptions): Promise<void> {
  const { workers, onDone, print } = options;
  const queue = tasks[Symbol.iterator]();
  let isOver = false;
  const work = async (one: (task: Task) => Promise<Done>): Promise<void> => {
    for (let next = queue.next(); next.done !== true && !isOver; next = queue.next()) {
      const done = await one(next.value);
      if (!onDone(done)) isOver = true;
    }
  };
  if (print !== undefined) {
    await work((task) => perform(task, print));
    return;
  }
  // Workers are reused, because the JIT keeps speeding up the code over the first hundred tasks.
  const threads = Array.from({ length: workers }, newWorker);
  try {
    await Promise.all(threads.map((thread) => work((task) => answerOf(thread, task))));
  } finally {
    await Promise.all(threads.map((thread) => thread.terminate()));
  }
}

function newWorker(): Worker {
  return new Worker(new URL('./worker.ts', import.meta.url), {
    resourceLimits: { maxYoungGenerationSizeMb: youngMebibytes },
  });
}

function answerOf(worker: Worker, task: Task): Promise<Done> {
  return new Promise((resolve, reject) => {
    const onExit = (code: number): void => reject(new Error(`a worker exited with code ${code}`));
    worker.once('error', reject);
    worker.once('exit', onExit);
    worker.once('message', (done: Done) => {
      worker.off('error', reject);
      worker.off('exit', onExit);
      resolve(done);
    });
    worker.postMessage(task);
  });
}
