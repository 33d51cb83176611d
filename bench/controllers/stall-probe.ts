/**
 * Preloaded into the services of this benchmark. Each connection to its socket returns the longest event loop stall
 * since the previous one, in milliseconds. The metrics cannot tell that, because they cover a fixed window.
 */
import { createServer } from 'node:net';
import { monitorEventLoopDelay } from 'node:perf_hooks';

const resolution = 20;
const delay = monitorEventLoopDelay({ resolution });

createServer((socket) => {
  socket.end(String(Math.max(0, delay.max / 1e6 - resolution)));
  delay.reset();
  delay.enable();
})
  .listen(`\0fleetmq-stalls-${process.pid}`)
  .unref();
