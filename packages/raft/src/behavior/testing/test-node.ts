/**
 * One Raft node with a minimal, correct host. Nothing happens until the test calls it, and it
 * uses only the public API.
 *
 * By default it is node 1 of the voters 1, 2 and 3, in term 1, and starts from a snapshot at index 10 of term 1. Its
 * first leadership is therefore term 2, and begins with the empty entry 11. Its election timeout is always 10 ticks.
 */
import assert from 'node:assert/strict';
import type { LogIndex, Term } from '@fleetmq/shared';
import type { Ready } from '../../host/ready.ts';
import {
  appendThread,
  applyThread,
  type ConfState,
  decodeConfChange,
  type Entry,
  MemoryStorage,
  type Message,
  type MessageType,
  Raft,
  type RaftOptions,
  type RaftStatus,
  type ReadState,
  type Snapshot,
} from '../../index.ts';
import type { Progress } from '../../status.ts';
import { emptyBytes } from '../../values/entry.ts';
import { entry, type Fields, message, snapshot } from './values.ts';

export interface NodeSetup extends Partial<Omit<RaftOptions, 'storage'>>, Partial<ConfState> {
  /** The terms of the stored entries from index 11 onward. The node starts in the last of these terms. */
  readonly log?: readonly number[];
  /** Starts the node with empty storage, as one that waits to be added. */
  readonly isJoining?: boolean;
}

/** The contents of a Ready's storage messages. */
interface StorageWork {
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | undefined;
  readonly committedEntries: readonly Entry[];
}

export class TestNode {
  readonly storage = new MemoryStorage();
  raft: Raft;
  /** The entries that the state machine has applied since the node last started. */
  applied: Entry[] = [];
  readonly reads: ReadState[] = [];
  /** The configuration at the state machine's applied index. */
  confState: ConfState;
  /** These flags keep the work in a queue from being done. */
  isDiskStalled = false;
  isApplyStalled = false;
  readonly #options: RaftOptions;
  #appliedIndex: LogIndex;
  #appendQueue: Message[] = [];
  #applyQueue: Message[] = [];
  #outbox: Message[] = [];

  constructor(setup: NodeSetup = {}) {
    const { voters = [1, 2, 3], learners = [], votersOutgoing = [], learnersNext = [], ...rest } = setup;
    const { log = [], isJoining = false, ...options } = rest;
    if (!isJoining) {
      this.storage.applySnapshot(snapshot(1, 10, { voters, learners, votersOutgoing, learnersNext }));
      this.storage.append(log.map((term, position) => entry(term, 11 + position)));
      this.storage.setHardState({ term: (log.at(-1) ?? 1) as Term, vote: 0, commit: 10 as LogIndex });
    }
    this.#options = { id: 1, random: () => 0, ...options, storage: this.storage };
    this.raft = new Raft(this.#options);
    this.confState = this.storage.initialState().confState;
    this.#appliedIndex = this.status.applied;
  }

  get status(): RaftStatus {
    return this.raft.status();
  }

  /** The data of the applied commands, without empty entries and configuration changes. */
  get commands(): string[] {
    const commands = this.applied.filter(({ type, data }) => type === 'EntryNormal' && data.length > 0);
    return commands.map(({ data }) => new TextDecoder().decode(data));
  }

  progress(id: number): Progress | undefined {
    return this.status.progress.get(id);
  }

  /** Steps a message, by default from node 2 and in this node's term, and returns the result without handling Readies. */
  step(type: MessageType, fields: Fields = {}): ReturnType<Raft['step']> {
    return this.raft.step(message(type, { from: 2, to: this.raft.id, term: this.status.term, ...fields }));
  }

  /** Steps a message that must be valid, and returns what the node sends. */
  receive(type: MessageType, fields: Fields = {}): Message[] {
    assert.equal(this.step(type, fields), undefined);
    return this.drain();
  }

  /** Ticks, and then returns what the node sends. */
  tick(count = 1): Message[] {
    for (let done = 0; done < count; done++) this.raft.tick();
    return this.drain();
  }

  /** Does all the work that is not stalled, and returns the messages for other nodes. */
  drain(): Message[] {
    for (;;) {
      if (this.raft.hasReady()) this.takeReady();
      else if (!this.isDiskStalled && this.#appendQueue.length > 0) this.finishWrite();
      else if (!this.isApplyStalled && this.#applyQueue.length > 0) this.finishApply();
      else return this.#outbox.splice(0);
    }
  }

  /** Handles one Ready. Its writes and applies are only queued. */
  takeReady(): Ready & StorageWork {
    const ready = this.raft.ready();
    this.reads.push(...ready.readStates);
    for (const sent of ready.messages) {
      if (sent.to === appendThread) this.#appendQueue.push(sent);
      else if (sent.to === applyThread) this.#applyQueue.push(sent);
      else this.#outbox.push(sent);
    }
    const write = ready.messages.find(({ to }) => to === appendThread);
    const batch = ready.messages.find(({ to }) => to === applyThread);
    return {
      ...ready,
      entries: write?.entries ?? [],
      snapshot: write?.snapshot,
      committedEntries: batch?.entries ?? [],
    };
  }

  /** Completes the oldest queued write, if there is one. */
  finishWrite(): void {
    const work = this.#appendQueue.shift();
    if (work === undefined) return;
    this.#write(work);
    this.#respond(work);
  }

  /** Applies the oldest queued batch, if there is one. */
  finishApply(): void {
    const work = this.#applyQueue.shift();
    if (work === undefined) return;
    this.#apply(work.entries);
    this.#respond(work);
  }

  /** Becomes a candidate with the pre-votes of the other voters, and returns what it sends. A sole voter also wins. */
  stand(): Message[] {
    const term = this.status.term + 1;
    this.raft.campaign();
    const requests = this.drain();
    const sent = requests.filter(({ type }) => type !== 'MsgPreVote');
    for (const { type, to } of requests) {
      if (type === 'MsgPreVote') sent.push(...this.receive('MsgPreVoteResp', { from: to, term }));
    }
    return sent;
  }

  /** Wins an election with the votes of the other voters, and returns what the new leader sends. */
  win(): Message[] {
    const sent = this.stand().flatMap((each) =>
      each.type === 'MsgVote' ? this.receive('MsgVoteResp', { from: each.to }) : [each],
    );
    assert.equal(this.status.role, 'StateLeader');
    return sent;
  }

  /** Stores a snapshot of the state machine, and drops the entries that it covers. */
  compact(): Snapshot {
    const created = this.storage.createSnapshot(this.#appliedIndex, this.confState, emptyBytes);
    this.storage.compact(this.#appliedIndex);
    return created;
  }

  /** Loses everything that is not in storage, and starts again from the stored snapshot. */
  restart(): void {
    this.raft = new Raft(this.#options);
    this.applied = [];
    this.confState = this.storage.initialState().confState;
    this.#appliedIndex = this.status.applied;
    this.#appendQueue = [];
    this.#applyQueue = [];
    this.#outbox = [];
  }

  #write({ term, vote, commit, entries, snapshot: received }: Message): void {
    if (received !== undefined) {
      this.storage.applySnapshot(received);
      this.confState = received.confState;
      this.#appliedIndex = received.index;
    }
    this.storage.append(entries);
    if (term > 0) this.storage.setHardState({ term, vote, commit });
  }

  #apply(entries: readonly Entry[]): void {
    for (const next of entries) {
      if (next.index <= this.#appliedIndex) continue;
      assert.equal(next.index, this.#appliedIndex + 1, 'entries are handed out without a gap');
      if (next.type !== 'EntryNormal') {
        const change = decodeConfChange(next.type, next.data);
        this.confState = this.raft.applyConfChange(change, next.index) ?? this.confState;
      }
      this.applied.push(next);
      this.#appliedIndex = next.index;
    }
  }

  #respond({ responses }: Message): void {
    for (const response of responses) {
      if (response.to === this.raft.id) this.raft.step(response);
      else this.#outbox.push(response);
    }
  }
}

/** Creates a leader whose whole log is applied, and has been acknowledged by every member. */
export function settledLeader(setup: NodeSetup = {}): TestNode {
  const node = new TestNode(setup);
  node.win();
  const { progress, lastIndex } = node.status;
  for (const from of progress.keys()) {
    if (from !== node.raft.id) node.receive('MsgAppResp', { from, index: lastIndex });
  }
  return node;
}

/** Creates a follower of node 2 in term 2. */
export function settledFollower(setup: NodeSetup = {}): TestNode {
  const node = new TestNode(setup);
  node.receive('MsgHeartbeat', { term: 2 });
  return node;
}
