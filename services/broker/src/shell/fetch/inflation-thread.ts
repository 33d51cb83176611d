/**
 * The worker thread of `inflater.ts`. It runs one job at a time, returns the results in order, and keeps no state
 * between jobs. Bytes are transferred in both directions instead of being copied. A job's input and scratch memory are
 * freed when it ends, because the garbage collector would let more than 100 MB of them pile up.
 */
import { constants, getPriority, setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { inflateFrames, UnreadableFrameError, verifyCompressed } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { isDomainError } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/runtime/checksum';
import { DecompressionScratch } from './decompression-scratch.ts';
import type { Inflated, InflationJob, InflationResult, ThreadOptions } from './inflater.ts';

// Only on Linux does each thread have its own priority. A thread may lower it but not raise it, and it may be lower
// already.
if ((workerData as ThreadOptions).isLowPriority && process.platform === 'linux') {
  setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL));
}

const scratch = new DecompressionScratch(nodeCodecs);

parentPort?.on('message', (job: InflationJob) => {
  const result = run(job);
  const bytes = result.kind === 'done' ? result.inflated?.bytes : undefined;
  parentPort?.postMessage(result, bytes === undefined ? [] : [bytes.buffer as ArrayBuffer]);
  scratch.free(job.bytes);
});

function run(job: InflationJob): InflationResult {
  try {
    if (job.kind === 'inflate') return { kind: 'done', inflated: inflate(job) };
    verifyCompressed(job, scratch.codecs);
    return { kind: 'done' };
  } catch (error) {
    if (error instanceof UnreadableFrameError) {
      return { kind: 'unreadable', code: error.code, message: error.message, resumeOffset: error.resumeOffset };
    }
    if (isDomainError(error)) return { kind: 'refused', code: error.code, message: error.message };
    return { kind: 'failed', message: error instanceof Error ? (error.stack ?? error.message) : String(error) };
  }
}

function inflate(job: Extract<InflationJob, { kind: 'inflate' }>): Inflated {
  const options = { ...job, accepted: new Set(job.accepted), checksum: nodeChecksum, codecs: scratch.codecs };
  const { bytes, frames } = inflateFrames(job.bytes, options);
  // Memory that is shared with another buffer cannot be transferred.
  return { bytes: bytes.byteLength === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes), frames };
}
