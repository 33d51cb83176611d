/** A simulator worker thread, which runs tasks one at a time as they arrive. */
import { parentPort } from 'node:worker_threads';
import { perform, type Task } from './tasks.ts';

// Every run creates many errors, and capturing their stacks costs more than all the checks.
Error.stackTraceLimit = 0;

parentPort?.on('message', (task: Task) => {
  // A rejection ends the worker, and the parent thread receives the error.
  void perform(task).then((done) => parentPort?.postMessage(done));
});
