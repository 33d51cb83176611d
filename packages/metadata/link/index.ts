export { authorityOf, type ControllerAddress, parseControllers } from './addresses.ts';
export {
  ControllerCalls,
  type ControllerCallsOptions,
  nextStep,
} from './controller-calls.ts';
export { LatestMetadata, type LatestMetadataOptions } from './latest-metadata.ts';
export { addMetadataMetrics } from './metadata-metrics.ts';
export { metadataRoutes } from './metadata-routes.ts';
export { MetadataWatch, type MetadataWatchOptions } from './metadata-watch.ts';
