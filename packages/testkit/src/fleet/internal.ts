/** For the generator of the metrics' reference. The test kit's main entry point is public, and this one is not. */
export { declaredMetrics } from './fleet.ts';
