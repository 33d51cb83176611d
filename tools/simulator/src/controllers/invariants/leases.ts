/**
 * Checks that a leader that cannot reach a majority steps down (check-quorum), that no node votes while it is in
 * contact with a leader (the lease from check-quorum and pre-vote), and that leadership is transferred only to a node
 * with the whole log. These checks use the run's time, whereas nodes count ticks of drifting clocks, so each limit has
 * some slack.
 *
 * Source: Ongaro, dissertation (2014), sections 3.10, 4.2.3, 6.2 and 9.6.
 */
import { type ControllerNode, isRetired } from '@fleetmq/controller/sim';
import type { AppendEntriesRequest, RaftEnvelope, VoteRequest, VoteResponse } from '@fleetmq/gen/controller/raft';
import { reachedByQuorum } from '../quorums.ts';
import type { World } from '../world.ts';
import { nameOf, type Observed, type ObservedDisks } from './observed.ts';

/** What one incarnation of a node has received. */
interface Heard {
  /** The time of the last contact with each controller. */
  readonly atMs: Map<number, number>;
  /** Silence counts from this time, when the node was last paused, became leader or changed its configuration. */
  sinceMs: number;
  /** The last message received from a leader. */
  leader: { readonly id: number; readonly term: number; readonly atMs: number } | undefined;
  /** Vote requests, by method, candidate and requested term. */
  readonly asked: Map<string, Asked>;
}

interface Asked {
  readonly atMs: number;
  /** The leader that this node was in contact with when the request arrived. */
  readonly lease: { readonly leaderId: number; readonly term: number; readonly untilMs: number } | undefined;
}

/** How long after a request its vote may be sent, since the vote must first become durable. */
const answerMs = 5_000;

export interface Arrival {
  readonly from: number;
  readonly method: string;
  readonly kind: 'request' | 'response';
  readonly message: unknown;
}

export class Leases {
  readonly #world: World;
  readonly #disks: ObservedDisks;
  readonly #heard = new WeakMap<ControllerNode, Heard>();

  constructor(world: World, disks: ObservedDisks) {
    this.#world = world;
    this.#disks = disks;
  }

  /** Called when a message reaches a node. */
  arrived(seen: Observed, { from, method, kind, message }: Arrival): void {
    const heard = this.#heardBy(seen);
    if (method === 'appendEntries') {
      heard.atMs.set(from, this.#nowMs);
      if (kind === 'request') this.#heardLeader(seen, heard, from, message as AppendEntriesRequest);
    } else if (kind === 'request' && (method === 'preVote' || method === 'requestVote')) {
      this.#wasAsked(seen, heard, { from, method, request: message as VoteRequest });
    }
  }

  /** Called when a node sends a vote or pre-vote response. */
  voted(seen: Observed, candidate: number, method: string, { voteGranted, term: askedTerm }: VoteResponse): void {
    const lease = this.#heardBy(seen).asked.get(`${method} ${candidate} ${askedTerm}`)?.lease;
    if (!voteGranted || lease === undefined || this.#nowMs >= lease.untilMs) return;
    const { leaderId, term } = (seen.node as ControllerNode).driver.leadership;
    if (leaderId !== lease.leaderId || term !== lease.term) return;
    const text = `${nameOf(seen)} votes for ${candidate} in term ${term} while in contact with leader ${leaderId}`;
    this.#fail('no node votes while in contact with a leader', text);
  }

  /** Called when a leader tells `target` to take over. */
  handsOver(seen: Observed, target: number): void {
    const { driver, stateMachine } = seen.node as ControllerNode;
    const holder = this.#disks.holderOf(target, { membership: stateMachine.membership });
    const { lastIndex } = driver.status();
    if (holder === undefined || holder.storage.lastIndex() >= lastIndex) return;
    const text = `${nameOf(seen)} has ${lastIndex}, controller ${target} ${holder.storage.lastIndex()}`;
    this.#fail('leadership goes only to a node with the whole log', text);
  }

  /** Excuses the node for any lack of contact until now. */
  heldUp(seen: Observed): void {
    this.#heardBy(seen).sinceMs = this.#nowMs;
  }

  look(seen: Observed, { driver, controllerId }: ControllerNode): void {
    if (driver.leadership.role !== 'StateLeader') return;
    const heard = this.#heardBy(seen);
    const { electionTicks, tickMs } = this.#ticks;
    // Each quorum check considers the messages received since the previous one.
    const limitMs = (2 * electionTicks + 1) * tickMs;
    const heardAtMs = (id: number): number =>
      id === controllerId ? this.#nowMs : Math.max(heard.sinceMs, heard.atMs.get(id) ?? 0);
    const silentMs = this.#nowMs - reachedByQuorum(driver.confState, heardAtMs);
    if (silentMs <= limitMs) return;
    const text = `${nameOf(seen)} leads term ${driver.leadership.term}, silent for ${silentMs.toFixed(0)} ms`;
    this.#fail('a leader without a majority steps down', text);
  }

  #heardLeader(seen: Observed, heard: Heard, from: number, { term, envelope }: AppendEntriesRequest): void {
    if (isRefused(seen, from, envelope)) return;
    heard.leader = { id: from, term: Number(term), atMs: this.#nowMs };
  }

  #wasAsked(
    seen: Observed,
    heard: Heard,
    { from, method, request }: { readonly from: number; readonly method: string; readonly request: VoteRequest },
  ): void {
    const key = `${method} ${from} ${request.term}`;
    const before = heard.asked.get(key);
    // A vote that was rightly granted to the first request may still be waiting for the disk.
    if (before !== undefined && before.lease === undefined && this.#nowMs - before.atMs < answerMs) return;
    heard.asked.set(key, { atMs: this.#nowMs, lease: this.#leaseAgainst(seen, heard, from, request) });
  }

  /** Returns the lease, if any, that forbids this node to vote for the candidate now. */
  #leaseAgainst(seen: Observed, heard: Heard, candidate: number, request: VoteRequest): Asked['lease'] {
    const { leaderId, term, role } = (seen.node as ControllerNode).driver.leadership;
    // The request may be the one that elected the current leader, and that vote may be sent again.
    const isRepeated = candidate === leaderId && request.term <= term;
    if (request.leadershipTransfer || leaderId === 0 || isRepeated) return undefined;
    if (role === 'StateLeader') return { leaderId, term, untilMs: Number.POSITIVE_INFINITY };
    const { leader } = heard;
    if (leader?.id !== leaderId || leader.term !== term) return undefined;
    const { electionTicks, tickMs } = this.#ticks;
    const leaseMs = (electionTicks - 1) * tickMs * (1 - 2 * this.#world.seed.clockDrift);
    return { leaderId, term, untilMs: leader.atMs + leaseMs };
  }

  /** The tick settings on the slowest clock. */
  get #ticks(): { readonly electionTicks: number; readonly tickMs: number } {
    const { electionMs, heartbeatMs, clockDrift } = this.#world.seed;
    return { electionTicks: Math.max(2, Math.round(electionMs / heartbeatMs)), tickMs: heartbeatMs / (1 - clockDrift) };
  }

  #heardBy({ node }: Observed): Heard {
    const known = this.#heard.get(node as ControllerNode);
    if (known !== undefined) return known;
    const heard = { atMs: new Map(), sinceMs: this.#nowMs, leader: undefined, asked: new Map() };
    this.#heard.set(node as ControllerNode, heard);
    return heard;
  }

  get #nowMs(): number {
    return this.#world.scheduler.time.nowMs;
  }

  #fail(name: string, text: string): void {
    this.#world.fail('safety', name, text);
  }
}

/** Whether the message targets this node's previous disk, or is from a leader whose removal the node has applied. */
function isRefused({ node, diskId }: Observed, from: number, envelope: RaftEnvelope | undefined): boolean {
  const { senderDiskId = '', targetDiskId = '' } = envelope ?? {};
  const { membership } = (node as ControllerNode).stateMachine;
  return (targetDiskId !== '' && targetDiskId !== diskId) || isRetired(membership, from, senderDiskId);
}
