/** The classes that the simulator's mutants patch. Any release may change them. */
export { Log } from './log/log.ts';
export { Configuration } from './membership/configuration.ts';
export { Follower } from './roles/follower.ts';
export { Leader } from './roles/leader.ts';
export { LeaderReads } from './roles/leader-reads.ts';
