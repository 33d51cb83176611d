/**
 * Checks elections. Each term has one leader, and each disk one vote per term. A term increases only after a majority
 * of pre-votes. A leader has a majority's votes and every committed entry. No message reveals a term or vote that a
 * crash could undo (P24). A majority is measured against the node's current configuration, in both halves of a joint
 * one.
 *
 * Source: Ongaro, dissertation (2014), figure 3.2 and sections 4.2, 9.6.
 */
import type { ControllerNode } from '@fleetmq/controller/sim';
import type { VoteRequest, VoteResponse } from '@fleetmq/gen/controller/raft';
import type { LogIndex } from '@fleetmq/shared';
import { isQuorum } from '../quorums.ts';
import type { Reference } from '../reference.ts';
import type { World } from '../world.ts';
import { hardStateOf, nameOf, type Observed, type ObservedDisks } from './observed.ts';

export class Elections {
  readonly #world: World;
  readonly #reference: Reference;
  readonly #disks: ObservedDisks;
  readonly #leaders = new Map<number, number>();
  /** (term, disk) -> candidate. */
  readonly #votes = new Map<string, number>();
  /** The disks that have granted a pre-vote, by term and candidate. */
  readonly #preVotes = new Map<string, Set<string>>();
  /** For each index, the term of the first node that knew it was committed. */
  readonly #knownInTerm: number[] = [];

  constructor(world: World, reference: Reference, disks: ObservedDisks) {
    this.#world = world;
    this.#reference = reference;
    this.#disks = disks;
  }

  askedForVote(seen: Observed, { term, leadershipTransfer }: VoteRequest): void {
    const termNumber = this.spoke(seen, term);
    this.#voted(seen, termNumber, seen.id);
    if (leadershipTransfer || seen.node === undefined) return;
    const granted = this.#preVotesOf(seen.id, term).add(seen.diskId);
    if (this.#isMajority(seen.node, (diskId) => granted.has(diskId))) return;
    const text = `${nameOf(seen)} requests votes in term ${term} with ${granted.size} pre-votes`;
    this.#fail('the term rises only after a majority of pre-votes', text);
  }

  answeredVote(seen: Observed, candidate: number, { term, voteGranted }: VoteResponse): void {
    const termNumber = this.spoke(seen, term);
    if (voteGranted) this.#voted(seen, termNumber, candidate);
  }

  answeredPreVote(seen: Observed, candidate: number, { term, voteGranted }: VoteResponse): void {
    if (voteGranted) this.#preVotesOf(candidate, term).add(seen.diskId);
  }

  /** P24: a node never sends a term that a crash could undo. */
  spoke(seen: Observed, term: bigint): number {
    const number = Number(term);
    const durable = hardStateOf(seen).term;
    if (durable < number) {
      this.#fail('a term is durable before it is sent', `${nameOf(seen)}: ${number}, durable ${durable}`);
    }
    if (number > seen.spokenTerm) seen.spokenTerm = number;
    return number;
  }

  leads(id: number, term: number): void {
    const before = this.#leaders.get(term);
    if (before === id) return;
    if (before !== undefined) this.#fail('one leader per term', `controllers ${before} and ${id} lead term ${term}`);
    this.#leaders.set(term, id);
    this.#world.counts.add('terms with a leader');
  }

  /** Records the current term of the first node to apply the entry at this index. */
  committed(index: number, term: number): void {
    this.#knownInTerm[index] = term;
  }

  /** The last index that was known to be committed before this term. */
  knownBefore(term: number): number {
    let index = this.#reference.appliedIndex;
    while ((this.#knownInTerm[index] ?? 0) >= term) index--;
    return index;
  }

  elected(seen: Observed, node: ControllerNode): void {
    const { term } = node.driver.leadership;
    this.#world.counts.add('elections won');
    this.leads(seen.id, term);
    seen.electedAtCommit = node.driver.status().commit;
    this.#checkVotes(seen, node, term);
    this.#checkComplete(seen, node, term);
  }

  #checkVotes(seen: Observed, node: ControllerNode, term: number): void {
    const own = hardStateOf(seen);
    // A sole voter sends no vote requests.
    if (own.term === term && own.vote === seen.id) this.#voted(seen, term, seen.id);
    if (this.#isMajority(node, (diskId) => this.#votes.get(voteKey(term, diskId)) === seen.id)) return;
    this.#fail('a leader has the votes of a majority', `${nameOf(seen)} leads term ${term}`);
  }

  /**
   * A leader whose election was delayed may already lag its successors, so it needs only the entries committed before
   * its term.
   */
  #checkComplete(seen: Observed, { storage }: ControllerNode, term: number): void {
    const index = this.knownBefore(term);
    if (storage.currentSnapshot().index >= index) return;
    if (storage.term(index as LogIndex) !== this.#reference.termAt(index)) {
      const text = `${nameOf(seen)} leads term ${term} without committed entry ${index}`;
      this.#fail('a leader has every committed entry', text);
    }
  }

  /** Whether `holds` is true for a majority of the disks in the node's current configuration. */
  #isMajority({ driver, stateMachine }: ControllerNode, holds: (diskId: string) => boolean): boolean {
    const { membership } = stateMachine;
    return isQuorum(driver.confState, (id) => {
      const holder = this.#disks.holderOf(id, { membership });
      return holder !== undefined && holds(holder.diskId);
    });
  }

  #voted(seen: Observed, term: number, candidate: number): void {
    const key = voteKey(term, seen.diskId);
    const before = this.#votes.get(key);
    if (before !== undefined && before !== candidate) {
      this.#fail('one vote per term', `${nameOf(seen)} votes for ${before} and ${candidate} in term ${term}`);
    }
    this.#votes.set(key, candidate);
    const state = hardStateOf(seen);
    if (state.term < term || (state.term === term && state.vote !== candidate)) {
      this.#fail('a vote is durable before it is sent', `${nameOf(seen)}, term ${term}: ${JSON.stringify(state)}`);
    }
  }

  #preVotesOf(id: number, term: bigint): Set<string> {
    const key = `${term} ${id}`;
    let voters = this.#preVotes.get(key);
    if (voters === undefined) {
      voters = new Set();
      this.#preVotes.set(key, voters);
    }
    return voters;
  }

  #fail(name: string, text: string): void {
    this.#world.fail('safety', name, text);
  }
}

function voteKey(term: number, diskId: string): string {
  return `${term} ${diskId}`;
}
