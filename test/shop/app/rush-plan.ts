/** What the `rush` event and its load agree on. */
export const tenants = Array.from({ length: 50 }, (_, index) => `tenant-${index}`);
export const bulkTopic = 'clicks';
export const feedTopic = 'offers';

/** What each queue gains in a round. One round of all queues would take about 32 MiB if it stayed in memory. */
export const round = { delayed: 300, dead: 1, results: 8, resultLength: 64_000, bulkBytes: 12 * 2 ** 20 };

export interface Progress {
  /** The finished rounds of each group of queues. */
  rounds: number[];
  writtenBytes: number;
  replayedBytes: number;
  /** The records that feeds have delivered. */
  shown: number;
}

export function resultIdOf(roundNumber: number, index: number): string {
  return `report-${roundNumber}-${index}`;
}
