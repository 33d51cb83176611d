export { GoodCaller, type Latencies } from './good-caller.ts';
export { HostileCallers, MemoryWatch } from './hostile-callers.ts';
export { setScene, shortLimits, topics } from './scene.ts';
export type { HostileReport } from './tally.ts';
