/** The feeds of a Watch, and the job of a GetJob, once their form has been checked. */
import type { HistoryPosition, KeySelection } from '@fleetmq/shared';
import type { JobPlace } from '../messages/work.ts';

export type WatchedFeed = MessageFeed | RoomFeed | JobFeed;

export interface MessageFeed {
  readonly kind: 'messages';
  readonly topic: string;
  /** Undefined for the whole topic. */
  readonly selection: KeySelection | undefined;
  readonly from: HistoryPosition | undefined;
  readonly last: number;
}

export interface RoomFeed {
  readonly kind: 'room';
  readonly topic: string;
  readonly room: string;
  readonly enter: TabState | undefined;
  /** Identifies the list of members that the caller has. */
  readonly cursor: string;
}

export interface TabState {
  /** Empty if the gateway is to choose it. */
  readonly id: string;
  /** The subject that the request names, which a token's subject replaces. */
  readonly subject: string;
  readonly state: unknown;
  readonly forMs: number | undefined;
}

export interface JobQuery {
  readonly topic: string;
  /** A position or an ID. */
  readonly job: Pick<JobPlace, 'partition' | 'offset'> | string;
}

export interface JobFeed extends JobQuery {
  readonly kind: 'job';
  readonly hasChunks: boolean;
  readonly isCompact: boolean;
  readonly from: ChunkCursor | undefined;
}

/** How far a reader has come in a job's stream. */
export interface ChunkCursor {
  readonly job: Pick<JobPlace, 'partition' | 'offset'>;
  /** The latest run that it has seen, or 0. */
  readonly run: number;
  /** How many chunks of that run it has. */
  readonly count: number;
  /** Whether the next chunk is missing. */
  readonly hasGap: boolean;
  /** In the stream topic. */
  readonly position: HistoryPosition;
}
