export { InjectQueue, type JobProcessor, Processor, queueToken } from './decorators.ts';
export { FleetMQModule } from './module.ts';
export type { FleetMQAsyncOptions, FleetMQOptions, RegisterQueueOptions } from './options.ts';
export { Workers } from './workers.ts';
