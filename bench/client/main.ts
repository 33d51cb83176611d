/**
 * The client runs in its own process, so that its cost is measured separately from the harness. It receives one request
 * at a time as a message, and responds with a result or an error.
 */

import { unreachable } from '@fleetmq/shared';
import type { Workload } from '../workload.ts';
import { openBareLoop } from './bare-loop.ts';
import type { Driver, DriverSpec } from './driver.ts';
import { type Burst, KeyedCallers, type KeyedJob } from './keyed.ts';
import { type LatencyJob, measureLatency } from './latency.ts';
import { type Offer, type Period, type SteadyJob, SteadyLoad } from './steady.ts';
import { measureConsume, measureProduce, type ThroughputJob } from './throughput.ts';

/** A step returns nothing, seconds, latencies in microseconds, or the figures of a burst or a period. */
export type ClientRequest =
  | { readonly step: 'open'; readonly spec: DriverSpec }
  | { readonly step: 'create' | 'delete'; readonly topic: string; readonly workload: Workload }
  | { readonly step: 'produce' | 'consume'; readonly job: ThroughputJob }
  | { readonly step: 'latency'; readonly job: LatencyJob }
  | { readonly step: 'open-keyed'; readonly job: KeyedJob }
  | { readonly step: 'keyed'; readonly burst: Burst }
  | { readonly step: 'open-steady'; readonly job: SteadyJob }
  | { readonly step: 'offer'; readonly offer: Offer }
  | { readonly step: 'next-period' }
  | { readonly step: 'close' };

export type ClientResult = undefined | number | number[] | Burst | Period;
export type ClientAnswer = { readonly result: ClientResult } | { readonly error: string };

let driver: Driver | undefined;
let keyed: KeyedCallers | undefined;
let steady: SteadyLoad | undefined;

async function perform(request: ClientRequest): Promise<ClientResult> {
  if (request.step === 'open') {
    driver = await openDriver(request.spec);
    return undefined;
  }
  if (driver === undefined) throw new Error(`${request.step} before open`);
  switch (request.step) {
    case 'create':
      return void (await driver.createTopic(request.topic, request.workload));
    case 'delete':
      return void (await driver.deleteTopic(request.topic, request.workload));
    case 'produce':
      return await measureProduce(driver, request.job);
    case 'consume':
      return await measureConsume(driver, request.job);
    case 'latency':
      return await measureLatency(driver, request.job);
    case 'open-keyed':
      keyed = await KeyedCallers.open(driver, request.job);
      return undefined;
    case 'keyed':
      return await keyed?.run(request.burst);
    case 'open-steady':
      steady = await SteadyLoad.open(driver, request.job);
      return undefined;
    case 'offer':
      return void steady?.offer(request.offer);
    case 'next-period':
      return await steady?.nextPeriod();
    case 'close':
      await steady?.[Symbol.asyncDispose]();
      await keyed?.[Symbol.asyncDispose]();
      return void (await driver[Symbol.asyncDispose]());
    default:
      return unreachable(request);
  }
}

/** Clients are imported lazily, so that each process loads only the one that it uses. */
async function openDriver(spec: DriverSpec): Promise<Driver> {
  switch (spec.kind) {
    case 'bare-loop':
      return await openBareLoop(spec);
    case 'fleetmq':
      return await (await import('./fleetmq.ts')).openFleetmq(spec);
    case 'redis':
    case 'ioredis':
      return await (await import('./redis.ts')).openRedis(spec);
    case 'nats':
    case 'nats-batch':
      return await (await import('./nats.ts')).openNats(spec);
    case 'platformatic-kafka':
      return await (await import('./platformatic-kafka.ts')).openPlatformaticKafka(spec);
    case 'confluent-kafka':
      return await (await import('./confluent-kafka.ts')).openConfluentKafka(spec);
    default:
      return unreachable(spec);
  }
}

process.on('message', async (request: ClientRequest) => {
  let answer: ClientAnswer;
  try {
    answer = { result: await perform(request) };
  } catch (error) {
    answer = { error: error instanceof Error ? (error.stack ?? error.message) : String(error) };
  }
  process.send?.(answer);
});
process.on('disconnect', () => process.exit(0));
