/** What the `rush` event and its load agree on. */
export const tenants = Array.from({ length: 50 }, (_, index) => `tenant-${index}`);
export const bulkTopic = 'clicks';
export const feedTopic = 'offers';

/** What each queue gains in a round. One round of all queues would take about 10 MiB if it stayed in memory. */
export const round = { delayed: 200, dead: 2, results: 3, resultLength: 32_768, bulkBytes: 8 * 2 ** 20 };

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
