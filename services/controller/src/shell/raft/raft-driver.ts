/**
 * Drives the Raft core. This is the only loop that consumes each Ready, and nothing else calls the core except its
 * applier.
 *
 * It handles a Ready in this order, for the reasons given in packages/raft/README.md:
 * 1. Writes (MsgStorageAppend) go to one queue (write-queue.ts). Responses that depend on a write are released once it
 *    is durable, either to peers or back into the core.
 * 2. Other messages are sent immediately, unless their term is newer than the durable one (term-gate.ts).
 * 3. Committed entries that are durable locally are applied immediately (applier.ts). A leader applies a membership
 *    change only after recording that it is committed.
 * 4. Periodically, a snapshot of the state machine replaces the start of the log (snapshot-maker.ts).
 *
 * A failed write or a broken invariant stops the driver permanently (`onFatal`), because the state on disk is unknown;
 * a restart recovers it. Disabled failpoints between the steps cost one comparison each.
 */
import {
  appendThread,
  applyThread,
  type ConfChange,
  type ConfState,
  type EntryId,
  type Message,
  Raft,
  type RaftOptions,
  type RaftStatus,
  type RaftSummary,
  type ReadState,
  type Role,
} from '@fleetmq/raft';
import { type Clock, DomainError, type Logger, type Term, type Timer, type Timers } from '@fleetmq/shared';
import type { StateMachine } from '../metadata/state-machine.ts';
import type { DiskRaftStorage } from '../storage/raft-storage.ts';
import { WriteQueue } from '../storage/write-queue.ts';
import { Applier } from './applier.ts';
import type { Failpoints } from './failpoint.ts';
import { type SnapshotFigures, SnapshotMaker } from './snapshot-maker.ts';
import { TermGate } from './term-gate.ts';

export interface Leadership {
  readonly role: Role;
  /** 0 if the leader is unknown. */
  readonly leaderId: number;
  readonly term: Term;
}

export interface RaftDriverOptions {
  readonly raft: Omit<RaftOptions, 'storage' | 'applied'>;
  readonly storage: DiskRaftStorage;
  readonly stateMachine: StateMachine;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly tickMs: number;
  /** The number of entries between snapshots. Default 10,000. */
  readonly snapshotEntries: number;
  /** Called for every message to another node. Must not throw or block. */
  readonly send: (message: Message) => void;
  readonly onLeadership: (leadership: Leadership) => void;
  readonly onReadState: (state: ReadState) => void;
  /** Called once, when the node cannot continue. */
  readonly onFatal: (error: unknown) => void;
  /** Disabled by default. */
  readonly failpoint?: Failpoints | undefined;
  /**
   * The limit on writes waiting for the disk. The core already bounds what is in flight, so exceeding this stops the
   * node. Default 16,384.
   */
  readonly writesMax?: number;
}

export class RaftDriver {
  readonly #options: RaftDriverOptions;
  readonly #raft: Raft;
  readonly #gate: TermGate;
  readonly #writes: WriteQueue;
  readonly #applier: Applier;
  readonly #snapshots: SnapshotMaker;
  #wakeLoop: (() => void) | undefined;
  #ticker: Timer | undefined;
  #running: Promise<unknown> = Promise.resolve();
  #isStopped = false;
  #isQuiet = false;
  #leadership: Leadership;

  constructor(options: RaftDriverOptions) {
    const { storage, stateMachine, writesMax = 16_384, logger } = options;
    this.#options = options;
    this.#raft = new Raft({ ...options.raft, storage, applied: stateMachine.appliedIndex });
    this.#gate = new TermGate(storage.initialState().hardState.term, options.send);
    this.#writes = new WriteQueue({ ...options, writesMax, onDurable: (writes) => this.#onDurable(writes) });
    const onMembers = (): void => this.#snapshots.becomeDue();
    this.#applier = new Applier({ raft: this.#raft, storage, stateMachine, logger, onMembers });
    this.#snapshots = new SnapshotMaker({
      ...options,
      confState: () => this.#applier.confState,
      guard: (work) => this.#call(work),
    });
    const { role, lead, term } = this.#raft.summary();
    this.#leadership = { role, leaderId: lead, term };
  }

  /** Starts the loops and the ticker. Call this once. */
  start(): void {
    this.#running = Promise.all([this.#guarded(() => this.#loop()), this.#guarded(() => this.#writes.run())]);
    this.#ticker = this.#options.timers.every(this.#options.tickMs, () => this.#call(() => this.#tick()));
    const { voters, votersOutgoing } = this.confState;
    // A sole voter has no leader to wait for.
    const isAlone = voters.length === 1 && voters[0] === this.#raft.id && votersOutgoing.length === 0;
    if (isAlone) this.campaign();
  }

  /** Starts an election without waiting for the election timeout, for callers that know that there is no leader. */
  campaign(): void {
    if (!this.#isQuiet) this.#call(() => this.#raft.campaign());
  }

  /** Lets a follower vote at once. The leader's next message undoes it. */
  forgetLeader(): void {
    this.#call(() => this.#raft.forgetLeader());
  }

  /** Stops the loops, letting in-flight writes finish. Idempotent. */
  async stop(): Promise<void> {
    this.#halt();
    await this.#running;
    await this.#snapshots.saving;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  get leadership(): Leadership {
    return this.#leadership;
  }

  /** The configuration after the last applied change. */
  get confState(): ConfState {
    return this.#applier.confState;
  }

  /** How long the in-flight write has taken so far, or 0 if there is none. */
  get writeMs(): number {
    return this.#isStopped ? 0 : this.#writes.writeMs;
  }

  /** Undefined until this process has created a snapshot. */
  get lastSnapshot(): SnapshotFigures | undefined {
    return this.#snapshots.last;
  }

  get snapshotFailure(): Error | undefined {
    return this.#snapshots.failure;
  }

  /** The newest term that survives a crash. This node must report this term to others, not the one in `status`. */
  get durableTerm(): Term {
    return this.#gate.durableTerm;
  }

  status(): RaftStatus {
    return this.#raft.status();
  }

  /** Returns the parts of `status` that are cheap to compute. */
  summary(): RaftSummary {
    return this.#raft.summary();
  }

  /** Passes another node's message to the core. Returns an error if the core rejects it. */
  step(message: Message): DomainError | undefined {
    return this.#call(() => this.#raft.step(message));
  }

  /** On the leader, returns the entry's position in the log. Another leader's entry may still replace it. */
  propose(data: Uint8Array): EntryId | DomainError {
    return this.#call(() => this.#raft.propose(data) ?? this.#lastPlace());
  }

  /** Like `propose`. A change proposed before the previous one is applied becomes an empty entry at its position. */
  proposeConfChange(change: ConfChange): EntryId | DomainError {
    return this.#call(() => this.#raft.proposeConfChange(change) ?? this.#lastPlace());
  }

  /** Returns the log's unapplied configuration changes, oldest first. Some may never commit. */
  unappliedConfChanges(): readonly ConfChange[] {
    return this.#applier.unappliedConfChanges();
  }

  /** Stops a removed node from starting elections. It still responds to messages. */
  quiet(): void {
    this.#isQuiet = true;
  }

  readIndex(context: Uint8Array): DomainError | undefined {
    return this.#call(() => this.#raft.readIndex(context));
  }

  transferLeader(target: number): void {
    this.#call(() => this.#raft.transferLeader(target));
  }

  /** Does nothing if the driver has stopped. */
  reportUnreachable(id: number): void {
    if (!this.#isStopped) this.#call(() => this.#raft.reportUnreachable(id));
  }

  reportSnapshot(id: number, outcome: 'finished' | 'failed'): void {
    if (!this.#isStopped) this.#call(() => this.#raft.reportSnapshot(id, outcome));
  }

  #tick(): void {
    // A member that does not know of the removal yet may need this node's vote, so a leader's lease must not block it.
    // If this node was elected anyway, it needs ticks, or it would neither send heartbeats nor step down.
    if (this.#isQuiet && this.#leadership.role !== 'StateLeader') this.#raft.forgetLeader();
    else this.#raft.tick();
    this.#snapshots.tick();
  }

  #call<Result>(call: () => Result): Result {
    if (this.#isStopped) throw new DomainError('SHUTTING_DOWN', 'this controller is shutting down');
    try {
      return call();
    } catch (error) {
      this.#fail(error);
      throw error;
    } finally {
      this.#wakeLoop?.();
    }
  }

  async #loop(): Promise<void> {
    const { failpoint } = this.#options;
    while (!this.#isStopped) {
      if (!this.#raft.hasReady()) {
        await new Promise<void>((resolve) => {
          this.#wakeLoop = resolve;
        });
        this.#wakeLoop = undefined;
        continue;
      }
      const ready = this.#raft.ready();
      if (ready.softState !== undefined || ready.hardState !== undefined) this.#noteLeadership();
      for (const state of ready.readStates) this.#options.onReadState(state);
      for (const message of ready.messages) {
        if (message.to === appendThread) {
          this.#writes.push(message);
        } else if (message.to === applyThread) {
          if (failpoint !== undefined) await failpoint('before-apply');
          await this.#applier.noteConfChange(message.entries, this.#leadership.role === 'StateLeader');
          this.#apply(message);
          if (failpoint !== undefined) await failpoint('after-apply');
        } else {
          if (failpoint !== undefined) await failpoint('before-send');
          this.#gate.pass(message);
        }
      }
    }
  }

  /** Releases the responses that depend on these writes, either to peers or back into the core. */
  #onDurable(writes: readonly Message[]): void {
    for (const { term, snapshot } of writes) {
      this.#gate.raise(term);
      if (snapshot !== undefined) this.#applier.restore(snapshot);
    }
    this.#gate.release();
    for (const response of writes.flatMap(({ responses }) => responses)) {
      if (response.to === this.#raft.id) this.#call(() => this.#raft.step(response));
      else this.#gate.pass(response);
    }
  }

  #apply({ entries, responses }: Message): void {
    this.#applier.apply(entries);
    this.#snapshots.noteApplied(entries);
    for (const response of responses) this.#raft.step(response);
    this.#snapshots.tick();
  }

  #lastPlace(): EntryId {
    const { lastIndex, term } = this.#raft.summary();
    return { index: lastIndex, term };
  }

  #noteLeadership(): void {
    const { role, lead, term } = this.#raft.summary();
    const before = this.#leadership;
    if (before.role === role && before.leaderId === lead && before.term === term) return;
    this.#leadership = { role, leaderId: lead, term };
    this.#options.onLeadership(this.#leadership);
  }

  async #guarded(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    if (this.#isStopped) return;
    this.#options.logger.error({ error }, 'Raft driver stopped by a fatal error');
    this.#halt();
    this.#options.onFatal(error);
  }

  #halt(): void {
    this.#isStopped = true;
    this.#ticker?.cancel();
    this.#snapshots.stop();
    this.#wakeLoop?.();
    this.#writes.stop();
  }
}
