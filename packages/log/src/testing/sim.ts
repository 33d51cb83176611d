/** Classes of the log that planted bugs patch from the outside. For `@fleetmq/simulator` alone. */
export { Bookkeeper } from '../bookkeeper.ts';
export { KeyMap } from '../compaction/key-map.ts';
export { EpochCache } from '../epochs.ts';
export { Log } from '../log.ts';
export { ProducerTable } from '../producers/producers.ts';
export { TransactionIndex } from '../producers/transactions.ts';
export { Segment } from '../segment.ts';
export { LogState } from '../state.ts';
