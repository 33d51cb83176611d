/** Scales sizes to fit the memory limit of this process, which host-memory.ts finds. */
import { ampleBytes, memoryLimit } from './host-memory.ts';

/** Undefined without a limit. */
export function memoryLimitBytes(): number | undefined {
  return memoryLimit()?.bytes;
}

/** Shrinks `full` in proportion to a limit below 2 GiB, but not below `floor`. */
export function scaleToMemory(full: number, floor: number, limitBytes = memoryLimitBytes()): number {
  return Math.max(floor, Math.floor(full * Math.min(1, (limitBytes ?? ampleBytes) / ampleBytes)));
}

/** Returns the Node flag that limits the young generation, which has three semi-spaces. */
export function semiSpaceFlag(): string {
  // V8 would round the size up to a power of two.
  return `--max-semi-space-size=${2 ** Math.floor(Math.log2(scaleToMemory(16, 2)))}`;
}

/** Under a tight limit, returns the variables that make glibc and the codecs' mimalloc give freed buffers back to the kernel, at a cost in CPU time. */
export function allocatorEnvironment(): Record<string, string> {
  const limitBytes = memoryLimitBytes() ?? ampleBytes;
  if (limitBytes > ampleBytes / 4) return {};
  // The lower threshold includes the 64 KiB buffers of sockets, which would leave about 15 MiB of gaps.
  const thresholdBytes = limitBytes <= ampleBytes / 8 ? 32_768 : 131_072;
  return { MALLOC_ARENA_MAX: '2', MALLOC_MMAP_THRESHOLD_: String(thresholdBytes), MIMALLOC_PURGE_DELAY: '0' };
}

export function formatMemoryLimit(limitBytes: number): string {
  return `memory limit of ${Math.round(limitBytes / 2 ** 20)} MiB`;
}
