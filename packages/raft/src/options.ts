/** The options of a node, with their defaults and ranges. */
import { DomainError } from '@fleetmq/shared';
import type { RaftStorage } from './log/storage.ts';
import { type RaftLogger, silentRaftLogger } from './logger.ts';
import { applyThread, type NodeId } from './values/ids.ts';

/**
 * With `safe`, a read completes after a quorum has confirmed the leadership. With `lease-based`, it completes
 * immediately, which is correct only if the host can guarantee that all clocks run at the same rate.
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
  /**
   * The election timeout. A follower starts an election after this many ticks without contact from a leader, randomized
   * to up to twice as many. Default 10.
   */
  readonly electionTicks?: number;
  /** The number of ticks between a leader's heartbeats. It must be less than `electionTicks`. Default 1. */
  readonly heartbeatTicks?: number;
  /** The index up to which the host's state machine has applied the log. Default: the last compacted index. */
  readonly applied?: number;
  /**
   * Sends appends and applies as messages to two queues in the host, which responds when each is done. Default false.
   */
  readonly asyncStorageWrites?: boolean;
  /**
   * The maximum encoded size of the entries in one append. A single entry may exceed it, and 0 means one entry per
   * append. Default 1 MiB.
   */
  readonly maxSizePerMsg?: number;
  /**
   * The maximum encoded size of the entries that have been handed out for applying but not yet acknowledged. A single
   * entry may exceed it. Default 4 MiB.
   */
  readonly maxCommittedSizePerReady?: number;
  /** The maximum payload size of a leader's uncommitted tail. Further proposals are rejected. Default 64 MiB. */
  readonly maxUncommittedEntriesSize?: number;
  /** The maximum number of appends in flight to one follower. Default 256. */
  readonly maxInflightMsgs?: number;
  /** The maximum payload size in flight to one follower. It must be at least `maxSizePerMsg`. Default 16 MiB. */
  readonly maxInflightBytes?: number;
  /** The maximum number of reads pending on a leader. Further reads are rejected. Default 4096. */
  readonly maxPendingReads?: number;
  /**
   * Makes a leader step down if a majority is not active, and makes a node ignore vote requests while it is in contact
   * with a leader. Default true.
   */
  readonly checkQuorum?: boolean;
  /** Holds a pre-vote before incrementing the term, so that a rejoining node causes no disruption. Default true. */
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
  /** Makes followers reject proposals instead of forwarding them to the leader. Default true. */
  readonly disableProposalForwarding?: boolean;
  /** Accepts configuration changes without checking them against the active configuration. Default false. */
  readonly disableConfChangeValidation?: boolean;
  /** Makes a leader step down when it is removed or demoted to a learner. Default true. */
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
  const config: RaftConfig = { ...defaults, ...options };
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
