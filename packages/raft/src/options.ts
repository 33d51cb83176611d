/** The options of a node, with their defaults and ranges. */
import { DomainError } from '@fleetmq/shared';
import type { RaftStorage } from './log/storage.ts';
import { type RaftLogger, silentRaftLogger } from './logger.ts';
import { applyThread, type NodeId } from './values/ids.ts';

export interface RaftOptions {
  /** This node's ID, which must be 1 or more. */
  readonly id: NodeId;
  readonly storage: RaftStorage;
  /** Returns a uniformly distributed number in [0, 1). It is used to randomize election timeouts. */
  readonly random: () => number;
  /** By default, nothing is logged. */
  readonly logger?: RaftLogger;
  /** Each node waits for its leader for a random number of ticks, from this to just under twice as many. Default 10. */
  readonly electionTicks?: number;
  /** Where the host's state machine stands at startup. The core hands out only later entries. Default: the last compacted index. */
  readonly applied?: number;
  /** An append has at most this many encoded bytes, or one entry. Default 1 MiB. */
  readonly maxSizePerMsg?: number;
  /** The host's budget, in encoded bytes, for entries that it has been handed and has not yet applied. Default 4 MiB. */
  readonly maxCommittedSizePerReady?: number;
  /** A leader refuses proposals while this many bytes of earlier ones wait to be applied. Default 64 MiB. */
  readonly maxUncommittedEntriesSize?: number;
  /** A member gets no further entries while it has this many appends to acknowledge. Default 256. */
  readonly maxInflightMsgs?: number;
  /** Likewise for the payload of those appends. It must be at least `maxSizePerMsg`. Default 16 MiB. */
  readonly maxInflightBytes?: number;
  /** The maximum number of reads pending on a leader. Further reads are rejected. Default 4096. */
  readonly maxPendingReads?: number;
}

export type RaftConfig = Required<RaftOptions>;

const mib = 1024 * 1024;

const defaults = {
  logger: silentRaftLogger,
  electionTicks: 10,
  applied: 0,
  maxSizePerMsg: mib,
  maxCommittedSizePerReady: 4 * mib,
  maxUncommittedEntriesSize: 64 * mib,
  maxInflightMsgs: 256,
  maxInflightBytes: 16 * mib,
  maxPendingReads: 4_096,
} as const;

type NumericOption = { [Name in keyof RaftConfig]: RaftConfig[Name] extends number ? Name : never }[keyof RaftConfig];

/** Fills in the defaults and validates the options. Throws INVALID_CONFIG. */
export function resolveConfig(options: RaftOptions): RaftConfig {
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  const config = { ...defaults, ...Object.fromEntries(given) } as RaftConfig;
  const requireInteger = (name: NumericOption, least: number): void => {
    if (Number.isSafeInteger(config[name]) && config[name] >= least) return;
    throw invalid(name, config[name], `an integer of ${least} or more`);
  };
  const requireLimit = (name: NumericOption, least: number): void => {
    if (Number.isNaN(config[name]) || config[name] < least) throw invalid(name, config[name], `${least} or more`);
  };
  requireInteger('id', 1);
  if (config.id >= applyThread) throw invalid('id', config.id, "an ID below those of the host's storage queues");
  requireInteger('electionTicks', 2);
  requireInteger('applied', 0);
  requireLimit('maxSizePerMsg', 0);
  requireLimit('maxCommittedSizePerReady', 1);
  requireLimit('maxUncommittedEntriesSize', 1);
  requireLimit('maxInflightMsgs', 1);
  requireLimit('maxInflightBytes', 1);
  requireLimit('maxInflightBytes', config.maxSizePerMsg);
  requireLimit('maxPendingReads', 1);
  return config;
}

function invalid(name: keyof RaftConfig, value: unknown, expected: string): DomainError {
  return new DomainError('INVALID_CONFIG', `the Raft option ${name} is ${value}, expected ${expected}`);
}
