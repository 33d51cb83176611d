/** The part of BullMQ's API that the benchmarks use. */
import { loadForeign } from '../client/foreign-module.ts';

interface BullQueue {
  add(name: string, data: unknown): Promise<unknown>;
  addBulk(jobs: object[]): Promise<unknown>;
  close(): Promise<void>;
}

type Handler = (job: { readonly data: unknown }) => Promise<unknown>;

interface BullMq {
  readonly Queue: new (name: string, options: object) => BullQueue;
  readonly Worker: new (name: string, handler: Handler, options: object) => { close(): Promise<void> };
}

export function loadBullMq(modules: string): BullMq {
  return loadForeign<BullMq>(modules, 'bullmq');
}
