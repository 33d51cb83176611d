/** The producer code that is loaded on demand: see `parts/loader.ts`. */
export { ProducerService } from '@fleetmq/gen/client/producer';
export { common } from '../parts/common.ts';
export { IdentitySource } from './identity.ts';
export { createPipeline } from './pipeline.ts';
