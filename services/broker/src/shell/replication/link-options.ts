/** The options of the leader's side of replication: its limits and its connections to followers. */

import type { LaneTransport } from '@fleetmq/rpc';
import type { BufferPool, Logger, Random, Timers } from '@fleetmq/shared';
import type { ProgressLimits } from '../../domain/progress.ts';
import type { Replica } from '../partitions/replica.ts';
import type { CatchUpThrottlesOptions } from './catch-up-throttles.ts';
import type { HeartbeatLimits } from './peer-heartbeat.ts';
import type { TurnLimits } from './send-turns.ts';

export interface LinkLimits extends ProgressLimits, HeartbeatLimits, TurnLimits {
  /** The maximum batch bytes in one message. Default 1 MiB. A single batch may be larger. */
  readonly messageBytes: number;
  /** The shortest time between two checks of the feeds. Default 50 ms. */
  readonly tickMs: number;
  /** A high watermark update waits between one and two of these for data to accompany it. Default 250 ms. */
  readonly watermarkMs: number;
  /** The backoff between attempts to open a stream. Default 50 ms to 2 s. */
  readonly reconnect: { readonly baseMs: number; readonly maxMs: number };
  /** The backoff before a rejected feed is retried. Default 100 ms to 5 s. */
  readonly retry: { readonly baseMs: number; readonly maxMs: number };
}

export const defaultLinkLimits: LinkLimits = {
  windowBytes: 4 * 1024 * 1024,
  windowMessages: 64,
  messageBytes: 1024 * 1024,
  linkWindowBytes: 16 * 1024 * 1024,
  catchUpWindowBytes: 512 * 1024,
  tickMs: 50,
  watermarkMs: 250,
  heartbeatMs: 1_000,
  heartbeatTimeoutMs: 2_000,
  reconnect: { baseMs: 50, maxMs: 2_000 },
  retry: { baseMs: 100, maxMs: 5_000 },
};

/** A follower's URL and the broker epoch of its registration. */
export interface FollowerAddress {
  readonly url: string;
  readonly brokerEpoch: number;
}

export interface ReplicatorOptions extends CatchUpThrottlesOptions {
  readonly localId: number;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly limits: LinkLimits;
  /** The pool in which grouped requests are encoded. By default, each allocates its own memory. */
  readonly buffers?: BufferPool;
  readonly clusterId: () => string;
  /** Returns this broker's epoch. */
  readonly brokerEpoch: () => number;
  /** Returns the version of this broker's metadata. */
  readonly metadataVersion: () => number;
  /** Returns undefined while the broker's address is unknown. */
  readonly addressOf: (brokerId: number) => FollowerAddress | undefined;
  readonly transportOf: (url: string) => LaneTransport;
  /** Whether the follower is out of the ISR for being slow, and not because a reassignment is still adding it. */
  readonly isDemoted?: (replica: Replica, brokerId: number) => boolean;
  /** Called when a stream on which the follower had responded fails. */
  readonly onClosed?: (brokerId: number) => void;
}
