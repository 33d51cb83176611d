/**
 * Decides when a controller that has started may serve its metadata (P45). It starts from its last snapshot, and even its
 * whole log lacks what was committed while it was down.
 *
 * The metadata is loaded once it has every change that was committed before the start. A leader knows that when it is
 * ready. A follower requests a read index from the leader (Raft thesis, section 6.4), because the commit index in a
 * heartbeat never exceeds the follower's own log. Loaded metadata stays loaded, also if the quorum is lost later.
 */
import { createClient, type Transport } from '@connectrpc/connect';
import { ControllerRaftService } from '@fleetmq/gen/controller/raft';
import { apiVersion, type MetadataImage } from '@fleetmq/metadata';
import { type Clock, DomainError, SupervisedTask, silentLogger, type Timers } from '@fleetmq/shared';
import { toIndex } from '../../wire/raft-messages.ts';
import type { LeadershipState } from '../raft/leadership.ts';
import type { StateMachine } from './state-machine.ts';

export interface LoadedMetadataOptions {
  readonly stateMachine: StateMachine;
  readonly leadership: LeadershipState;
  readonly transportTo: (controllerId: number) => Transport;
  readonly clock: Clock;
  readonly timers: Timers;
}

const readTimeoutMs = 2_000;
const backoff = { baseMs: 20, maxMs: 500 };

export class LoadedMetadata implements AsyncDisposable {
  readonly #options: LoadedMetadataOptions;
  readonly #reading: SupervisedTask;
  readonly #listeners: (() => void)[] = [];
  /** An index that was the cluster's commit index at some time after this node's start. */
  #targetIndex: number | undefined;

  constructor(options: LoadedMetadataOptions) {
    const { stateMachine, leadership, clock, timers } = options;
    this.#options = options;
    // A leader that has just been elected refuses the first request, which is not worth a warning.
    const task = { name: 'reading the commit index', clock, logger: silentLogger, backoff };
    this.#reading = new SupervisedTask(task, (signal) => this.#readTarget(signal));
    this.#reading.start({ timers, delayMs: Number.POSITIVE_INFINITY });
    leadership.addListener(() => this.#onLeadership());
    stateMachine.addListener({ onApplied: () => this.#notify(), onRestore: () => this.#notify() });
  }

  get isLoaded(): boolean {
    const { stateMachine, leadership } = this.#options;
    return leadership.isReady || (this.#targetIndex !== undefined && stateMachine.appliedIndex >= this.#targetIndex);
  }

  /** Until the metadata is loaded, this throws NOT_LEADER or NOT_AVAILABLE, so that the caller retries at the leader. */
  get image(): MetadataImage {
    const { stateMachine, leadership } = this.#options;
    if (!this.isLoaded) leadership.requireReady();
    return stateMachine.image;
  }

  /** The listener is called once, and must not throw. */
  onLoaded(listener: () => void): void {
    this.#listeners.push(listener);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#reading.stop();
  }

  #onLeadership(): void {
    const { stateMachine, leadership } = this.#options;
    if (leadership.isReady) this.#setTarget(stateMachine.appliedIndex);
    else if (this.#needsRead) this.#reading.wake();
  }

  get #needsRead(): boolean {
    const { leadership } = this.#options;
    return this.#targetIndex === undefined && leadership.leaderId !== 0 && !leadership.isLeader;
  }

  async #readTarget(signal: AbortSignal): Promise<void> {
    const { leadership, transportTo } = this.#options;
    if (!this.#needsRead) return;
    try {
      const leader = createClient(ControllerRaftService, transportTo(leadership.leaderId));
      const { index } = await leader.readIndex({ version: apiVersion }, { signal, timeoutMs: readTimeoutMs });
      this.#setTarget(toIndex(index));
    } catch (cause) {
      this.#reading.wake();
      throw new DomainError('NOT_AVAILABLE', 'the leader did not report its commit index', { cause });
    }
  }

  #setTarget(index: number): void {
    this.#targetIndex ??= index;
    this.#notify();
  }

  #notify(): void {
    if (this.#listeners.length === 0 || !this.isLoaded) return;
    for (const listener of this.#listeners.splice(0)) listener();
  }
}
