/** The classes that the simulator's mutants patch, and the arithmetic that their patches use. */
export { Log } from './log/log.ts';
export { Configuration } from './membership/configuration.ts';
export { jointVote, majorityCommitted } from './membership/quorum.ts';
export { Protocol } from './protocol.ts';
export { Follower } from './roles/follower.ts';
export { Leader } from './roles/leader.ts';
export { LeaderReads } from './roles/leader-reads.ts';
export { ProposalGate } from './roles/proposal-gate.ts';
