/**
 * Counts a server's function calls and promises between two SIGUSR2 signals. Timers are postponed meanwhile, so that the counts leave
 * out background work, of which a slow machine does more for each message.
 */
import { Session } from 'node:inspector';
import { promiseHooks } from 'node:v8';
import { isMainThread } from 'node:worker_threads';

let isCounting = false;
let promises = 0;

function postponing(setTimer) {
  return (callback, delayMs, ...args) => {
    const timer = setTimer(() => (isCounting && delayMs > 1 ? timer.refresh() : callback(...args)), delayMs);
    return timer;
  };
}

function report(_error, { result }) {
  const functions = result
    .filter(({ url }) => !/message-cost-probe|promise_hooks/.test(url))
    .flatMap((file) => file.functions);
  const calls = functions.reduce((sum, { ranges }) => sum + ranges[0].count, 0);
  process.stderr.write(`counted: ${calls} calls, ${promises} promises\n`);
  promises = 0;
  isCounting = !isCounting;
}

if (isMainThread) {
  globalThis.setTimeout = postponing(setTimeout);
  globalThis.setInterval = postponing(setInterval);
  const session = new Session();
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.startPreciseCoverage', { callCount: true });
  promiseHooks.onInit(() => promises++);
  process.on('SIGUSR2', () => session.post('Profiler.takePreciseCoverage', report));
}
