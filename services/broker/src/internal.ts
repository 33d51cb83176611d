/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export { OffsetRuns } from './domain/backup/offset-runs.ts';
export { RewritePass } from './domain/backup/rewrite.ts';
export { QueueStates } from './shell/backup/planning/queue-states.ts';
export { Reading } from './shell/fetch/reading.ts';
export { TrimmedRecords } from './shell/maintenance/trimmed-records.ts';
export { JournalRemains } from './shell/partitions/journal-remains.ts';
export { Acknowledgments } from './shell/produce/acknowledgments.ts';
export { NamedTransactions } from './shell/produce/named-transactions.ts';
export { Sequencer } from './shell/produce/sequencer.ts';
