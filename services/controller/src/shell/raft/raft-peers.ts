/**
 * Sends Raft messages to other controllers as RPCs. A response is stepped into the core, after the same identity checks
 * as a request. A failed call is reported to the core as a lost message, so that it sends less to an unreachable node.
 *
 * Appends and heartbeats go through one outbox per node and kind (`raft-outbox.ts`). Other calls have an in-flight
 * limit per node and kind. Messages beyond it are dropped rather than queued, because the core resends what matters.
 * Snapshots take a separate path (`snapshot-sender.ts`).
 */
import { type CallOptions, type Client, createClient, type Transport } from '@connectrpc/connect';
import {
  ControllerRaftService,
  type PreVoteResponse,
  type RaftEnvelope,
  type VoteResponse,
} from '@fleetmq/gen/controller/raft';
import { type Message, type MessageType, payloadSize } from '@fleetmq/raft';
import {
  type Checksum,
  type Clock,
  DomainError,
  isDomainError,
  type Logger,
  type Timers,
  unreachable,
} from '@fleetmq/shared';
import * as wire from '../../wire/raft-messages.ts';
import type { RaftDriver } from './raft-driver.ts';
import type { RaftIdentity } from './raft-identity.ts';
import { RaftOutbox } from './raft-outbox.ts';
import { SnapshotSender, type SnapshotSenderOptions } from './snapshot-sender.ts';

export type SnapshotLimits = Pick<
  SnapshotSenderOptions,
  'chunkBytes' | 'bytesPerSecond' | 'stallTimeoutMs' | 'answerTimeoutMs'
>;

export interface RaftPeersOptions {
  readonly identity: RaftIdentity;
  readonly driver: Pick<RaftDriver, 'step' | 'reportUnreachable' | 'reportSnapshot'>;
  readonly transportTo: (controllerId: number) => Transport;
  /** Called when a controller responds. */
  readonly onHeard: (controllerId: number) => void;
  /** Called when a controller rejects a vote request because this node was removed. */
  readonly onRemoved: (by: number) => void;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** The heartbeat interval. */
  readonly heartbeatMs: number;
  /**
   * The timeout for every call except snapshots. It is an election timeout, because a later response is useless.
   * Appends get extra time in proportion to their size.
   */
  readonly callTimeoutMs: number;
  readonly snapshots: SnapshotLimits;
}

/** The limits on in-flight calls to one node. */
const callsMax: Partial<Record<MessageType, number>> = {
  MsgApp: 128,
  MsgHeartbeat: 8,
  MsgVote: 4,
  MsgPreVote: 4,
  MsgTimeoutNow: 2,
};

/** The slowest link that append timeouts allow for. An entry that always timed out would block all later ones. */
const slowestBytesPerMs = 64;

type RaftClient = Client<typeof ControllerRaftService>;

export class RaftPeers implements AsyncDisposable {
  /** One client per connection, so that none is created per message. */
  readonly #clients = new WeakMap<Transport, RaftClient>();
  readonly #options: RaftPeersOptions;
  readonly #open = new Map<string, number>();
  /** Each node has one outbox for appends and one for heartbeats. */
  readonly #outboxes = new Map<string, RaftOutbox>();
  readonly #snapshots: SnapshotSender;
  readonly #running = new Set<Promise<void>>();
  readonly #stopping = new AbortController();

  constructor(options: RaftPeersOptions) {
    this.#options = options;
    this.#snapshots = new SnapshotSender({
      ...options,
      ...options.snapshots,
      client: (id) => this.#client(id),
      envelopeFor: (id) => options.identity.envelopeFor(id),
      check: (id, envelope) => this.#check(id, envelope),
    });
  }

  /** Never throws or blocks. */
  send(message: Message): void {
    if (this.#stopping.signal.aborted) return;
    if (!this.#isMeant(message)) return;
    if (message.type === 'MsgApp' || message.type === 'MsgHeartbeat') {
      if (!this.#outbox(message).send(message))
        this.#lost(message, new DomainError('LIMIT_EXCEEDED', 'too many queued messages'));
      return;
    }
    const isSnapshot = message.type === 'MsgSnap';
    void this.#track(isSnapshot ? this.#snapshots.send(message, this.#stopping.signal) : this.#sendOne(message));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const outbox of this.#outboxes.values()) outbox.close();
    this.#stopping.abort(new DomainError('SHUTTING_DOWN', 'this controller is shutting down'));
    await Promise.all(this.#running);
  }

  #outbox({ to, type }: Message): RaftOutbox {
    const key = `${to} ${type}`;
    const known = this.#outboxes.get(key);
    if (known !== undefined) return known;
    const { timers, heartbeatMs } = this.#options;
    const outbox = new RaftOutbox({
      call: (message) => this.#track(this.#exchange(message)),
      timers,
      patienceMs: heartbeatMs,
      callsMax: callsMax[type] ?? 1,
    });
    this.#outboxes.set(key, outbox);
    return outbox;
  }

  async #track(sending: Promise<void>): Promise<void> {
    // Only a broken invariant in the core gets here, and the driver has already stopped the node.
    const call = sending.catch((error: unknown) =>
      this.#options.logger.error({ error }, 'the Raft core failed on a response'),
    );
    this.#running.add(call);
    await call;
    this.#running.delete(call);
  }

  async #sendOne(message: Message): Promise<void> {
    const key = `${message.to} ${message.type}`;
    const open = this.#open.get(key) ?? 0;
    if (open >= (callsMax[message.type] ?? 1)) {
      this.#lost(message, new DomainError('LIMIT_EXCEEDED', `too many calls in flight (${open})`));
      return;
    }
    this.#open.set(key, open + 1);
    try {
      await this.#exchange(message);
    } finally {
      this.#open.set(key, (this.#open.get(key) ?? 1) - 1);
    }
  }

  /** Makes the call and steps its response into the core. */
  async #exchange(message: Message): Promise<void> {
    const { driver, callTimeoutMs } = this.#options;
    if (!this.#isMeant(message)) return;
    try {
      const timeoutMs = callTimeoutMs + payloadSize(message.entries) / slowestBytesPerMs;
      const answer = await this.#call(message, { timeoutMs, signal: this.#stopping.signal });
      if (answer === undefined || this.#stopping.signal.aborted) return;
      const refused = driver.step(answer);
      if (refused !== undefined) throw refused;
    } catch (error) {
      this.#lost(message, error);
    }
  }

  async #call(message: Message, options: CallOptions): Promise<Message | undefined> {
    const { identity } = this.#options;
    const client = this.#client(message.to);
    const envelope = identity.envelopeFor(message.to);
    const ends = { from: message.to, to: message.from };
    switch (message.type) {
      case 'MsgVote': {
        const response = await client.requestVote(wire.voteRequest(message, envelope), options);
        return await this.#vote(message, response, ends);
      }
      case 'MsgPreVote': {
        const response = await client.preVote(wire.preVoteRequest(message, envelope), options);
        return await this.#vote(message, response, ends);
      }
      case 'MsgApp':
      case 'MsgHeartbeat': {
        const response = await client.appendEntries(wire.appendRequest(message, envelope), options);
        await this.#check(message.to, response.envelope);
        return wire.appendResponseFromProto(response, ends);
      }
      case 'MsgTimeoutNow':
        await client.timeoutNow(wire.timeoutNowRequest(message, envelope), options);
        return undefined;
      default:
        // Replies are sent as RPC responses.
        return unreachable(message.type as never);
    }
  }

  async #vote(
    message: Message,
    response: VoteResponse | PreVoteResponse,
    ends: wire.Ends,
  ): Promise<Message | undefined> {
    await this.#check(message.to, response.envelope);
    if (!response.removed) return wire.voteResponseFromProto(response, ends, message.type === 'MsgPreVote');
    this.#options.onRemoved(message.to);
    return undefined;
  }

  /**
   * Returns false if the target was removed after the message was created, including while it waited in an outbox. The
   * intended disk is then unknown, and a different one may be at that address.
   */
  #isMeant(message: Message): boolean {
    return this.#options.identity.isMember(message.to);
  }

  #client(controllerId: number): RaftClient {
    const transport = this.#options.transportTo(controllerId);
    const known = this.#clients.get(transport);
    if (known !== undefined) return known;
    const client = createClient(ControllerRaftService, transport);
    this.#clients.set(transport, client);
    return client;
  }

  async #check(expected: number, envelope: RaftEnvelope | undefined): Promise<void> {
    const sender = await this.#options.identity.check(envelope);
    if (sender !== expected) {
      throw new DomainError('WRONG_TARGET', `controller ${sender} responded at the address of controller ${expected}`);
    }
    this.#options.onHeard(sender);
  }

  #lost(message: Message, error: unknown): void {
    if (this.#stopping.signal.aborted) return;
    const { driver, logger } = this.#options;
    // An unreachable node is routine, but one that rejects this node deserves a warning.
    const isRefusal = isDomainError(error) && refusals.has(error.code);
    const fields = { error, controller: message.to, message: message.type };
    if (isRefusal) logger.warn(fields, "a controller is rejecting this node's messages");
    else logger.debug(fields, 'Raft message lost');
    driver.reportUnreachable(message.to);
  }
}

const refusals: ReadonlySet<string> = new Set(['WRONG_CLUSTER', 'WRONG_TARGET', 'UNAUTHORIZED', 'UNSUPPORTED_VERSION']);
