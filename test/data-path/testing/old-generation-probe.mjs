/** Loaded into a server. Each SIGUSR2 prints how many bytes have entered V8's old generation since the previous one. */
import { GCProfiler } from 'node:v8';

const profiler = new GCProfiler();
profiler.start();
process.on('SIGUSR2', () => {
  const sizes = profiler.stop().statistics.map(({ afterGC }) => oldBytesOf(afterGC));
  profiler.start();
  const growths = sizes.slice(1).map((size, index) => Math.max(0, size - sizes[index]));
  process.stderr.write(`old generation: ${growths.reduce((sum, bytes) => sum + bytes, 0)} in ${growths.length}\n`);
});

function oldBytesOf({ heapSpaceStatistics }) {
  return heapSpaceStatistics.find(({ spaceName }) => spaceName === 'old_space').spaceUsedSize;
}
