/** The options of a node, with their defaults and ranges. */
import { DomainError } from '@fleetmq/shared';
import type { RaftStorage } from './log/storage.ts';
import { type RaftLogger, silentRaftLogger } from './logger.ts';
import { applyThread, type NodeId } from './values/ids.ts';

/**
 * With `safe`, a read completes after a quorum has confirmed the leadership. With `lease-based`, it completes immediately, so it can be
 * stale during a transfer, and until a leader that is cut off has noticed that.
 */
export type ReadOnlyOption = 'safe' | 'lease-based';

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
  /** A leader sends heartbeats once in this many ticks, which must be fewer than `electionTicks`. Default 1. */
  readonly heartbeatTicks?: number;
  /** Where the host's state machine stands at startup. The core hands out only later entries. Default: the last compacted index. */
  readonly applied?: number;
  /**
   * Sends appends and applies as messages to two queues in the host, which responds when each is done. Default false.
   */
  readonly asyncStorageWrites?: boolean;
  /** Appends are cut to this many encoded bytes, as by `limitEntries`. Default 1 MiB. */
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
  /**
   * Ties a leadership to contact in both directions: a leader keeps its office only while a quorum responds, and a node that hears from
   * its leader helps no challenger. Default true.
   */
  readonly checkQuorum?: boolean;
  /** A candidate first finds out whether it could win, and raises the term only then. Default true. */
  readonly preVote?: boolean;
  /**
   * With async storage writes, holds back vote requests until the term and log are durable, as is done for responses.
   * Otherwise a candidate that crashes in between can restart with a shorter log, campaign in the same term, and win
   * with votes that were granted to its longer log. Disable this only if no response can outlive a restart of the
   * candidate. Default true.
   */
  readonly durableVoteRequests?: boolean;
  /** `lease-based` requires `checkQuorum`. Default `safe`. */
  readonly readOnlyOption?: ReadOnlyOption;
  /** With false, a follower passes proposals on. With true, its caller gets an error that names the leader. Default true. */
  readonly disableProposalForwarding?: boolean;
  /** With true, the host alone is responsible for proposing one valid change at a time. Default false. */
  readonly disableConfChangeValidation?: boolean;
  /** With false, a leader stays in office after it has lost its vote in a configuration change. Default true. */
  readonly stepDownOnRemoval?: boolean;
}

export type RaftConfig = Required<RaftOptions>;

const mib = 1024 * 1024;

const defaults = {
  logger: silentRaftLogger,
  electionTicks: 10,
  heartbeatTicks: 1,
  applied: 0,
  asyncStorageWrites: false,
  maxSizePerMsg: mib,
  maxCommittedSizePerReady: 4 * mib,
  maxUncommittedEntriesSize: 64 * mib,
  maxInflightMsgs: 256,
  maxInflightBytes: 16 * mib,
  maxPendingReads: 4_096,
  checkQuorum: true,
  preVote: true,
  durableVoteRequests: true,
  readOnlyOption: 'safe',
  disableProposalForwarding: true,
  disableConfChangeValidation: false,
  stepDownOnRemoval: true,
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
  requireInteger('heartbeatTicks', 1);
  requireInteger('electionTicks', config.heartbeatTicks + 1);
  requireInteger('applied', 0);
  requireLimit('maxSizePerMsg', 0);
  requireLimit('maxCommittedSizePerReady', 1);
  requireLimit('maxUncommittedEntriesSize', 1);
  requireLimit('maxInflightMsgs', 1);
  requireLimit('maxInflightBytes', 1);
  requireLimit('maxInflightBytes', config.maxSizePerMsg);
  requireLimit('maxPendingReads', 1);
  if (config.readOnlyOption === 'lease-based' && !config.checkQuorum)
    throw invalid('checkQuorum', config.checkQuorum, 'true, because lease-based reads depend on it');
  return config;
}

function invalid(name: keyof RaftConfig, value: unknown, expected: string): DomainError {
  return new DomainError('INVALID_CONFIG', `the Raft option ${name} is ${value}, expected ${expected}`);
}
