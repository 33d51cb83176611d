/** The interface through which a trial uses its cluster. */
export interface TrialFleet extends AsyncDisposable {
  readonly url: string;
  readonly brokerAddresses: readonly string[];
  readonly brokerIds: readonly number[];
  readonly logFolder: string;
  /** Returns a broker's data directory. */
  diskFolder(brokerId: number): string;
}

/** The audit reads segment files, so it waits for the journal's checkpoint in every round. */
export const trialFlags = { broker: ['--journal.checkpoint-ms=1s'] };
