/** The log's classes that mutants patch, and the journal's format. Only `@fleetmq/simulator` may use these exports. */
export { Bookkeeper } from '../bookkeeper.ts';
export { KeyMap } from '../compaction/key-map.ts';
export { EpochCache } from '../epochs.ts';
export { Backlog } from '../journal/backlog.ts';
export { dataPath, decodeState, encodeState, journalFolder, readEntries, statePath } from '../journal/format.ts';
export { Erasures } from '../keys/erasures.ts';
export { Log } from '../log.ts';
export { ProducerTable } from '../producers/producers.ts';
export { TransactionIndex } from '../producers/transactions.ts';

export { LogState } from '../state.ts';
