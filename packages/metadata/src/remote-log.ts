/**
 * The part of a tiered partition that is in the store. `controller/remote_log.proto` describes the fields.
 *
 * Invariants: neither offset ever decreases, and the spans cover exactly the offsets between them.
 */

export interface RemoteLog {
  readonly revision: number;
  readonly startOffset: number;
  readonly endOffset: number;
  readonly startBytes: number;
  readonly endBytes: number;
  readonly peakTimeMs: number;
  readonly lastEpoch: number;
  readonly uncleanEpoch: number;
  readonly store: string;
  readonly spans: readonly {
    readonly series: number;
    readonly endOffset: number;
    readonly producerIdShift?: bigint;
    readonly source?: {
      readonly restoreId: string;
      readonly clusterId: string;
      readonly topicId: string;
      readonly store: string;
    };
  }[];
  readonly transactions: readonly RemoteTransaction[];
}

export interface RemoteTransaction {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly isAborted: boolean;
}

/** The state of a partition that has never been tiered. */
export const noRemoteLog: RemoteLog = {
  revision: 0,
  startOffset: 0,
  endOffset: 0,
  startBytes: 0,
  endBytes: 0,
  peakTimeMs: 0,
  lastEpoch: 0,
  uncleanEpoch: 0,
  store: '',
  spans: [],
  transactions: [],
};

export function hasRemoteRecords({ startOffset, endOffset }: RemoteLog = noRemoteLog): boolean {
  return startOffset < endOffset;
}

/** Returns the start of the whole log, given that of the local one. */
export function wholeLogStart(remote: RemoteLog | undefined, localStartOffset: number): number {
  const startOffset = remote?.startOffset ?? 0;
  return hasRemoteRecords(remote) ? startOffset : Math.max(startOffset, localStartOffset);
}

/** Whether a topic with these settings of its own asks for tiered storage. */
export function isTiered(config: ReadonlyMap<string, string>): boolean {
  return config.get('remote.storage.enable') === 'true';
}
