/**
 * An in-memory cluster driven by one seed. Its network drops, duplicates and reorders messages, and its nodes crash at
 * any moment, amid proposals, membership changes, leadership transfers, reads and compaction. Raft's safety properties
 * (promises.ts) are checked after each step. `heal` then stops the faults, after which a leader must emerge and all
 * members must converge on the same state (liveness).
 *
 * A crash keeps completed writes and loses the rest. It also discards the node's storage queues.
 */
import { assert, seededRandom } from '@fleetmq/shared';
import {
  type ConfChangeSingle,
  type ConfState,
  type ConfStep,
  decodeConfChange,
  type Entry,
  emptyConfState,
  type Message,
  memberIds,
  type NodeId,
  Raft,
} from '../index.ts';
import { emptyBytes } from '../values/entry.ts';
import { Dice, drawEvent, drawRules, drawWeather, type Rules, type Weather } from './chance.ts';
import { Disk, firstIndex, type Host, nextState, numberBytes, stateBytes, stateOf } from './host.ts';
import { Promises } from './promises.ts';

export interface ClusterOptions {
  readonly seed: number;
  readonly nodes: number;
  readonly steps: number;
}

export interface ClusterSummary {
  readonly committed: number;
  readonly terms: number;
  readonly reads: number;
  readonly snapshots: number;
  readonly confChanges: number;
  readonly restarts: number;
}

/** Runs one seed and returns a summary of the run. Throws AssertionFailure if a safety property is violated. */
export function runCluster(options: ClusterOptions): ClusterSummary {
  const cluster = new Cluster(options);
  for (let step = 0; step < options.steps; step++) cluster.step();
  cluster.heal();
  return cluster.summary();
}

class Cluster {
  readonly #dice: Dice;
  readonly #rules: Rules;
  readonly #weather: Weather;
  readonly #hosts: Host[];
  readonly #promises = new Promises();
  /** The nodes that are partitioned from the rest. They can still reach each other. */
  #isolated: ReadonlySet<NodeId> = new Set();
  #network: Message[] = [];
  #isFaulty = true;
  #proposals = 0;
  #restarts = 0;
  #snapshots = 0;
  #confChanges = 0;

  constructor({ seed, nodes }: ClusterOptions) {
    this.#dice = new Dice(seededRandom(seed));
    this.#rules = drawRules(this.#dice);
    this.#weather = drawWeather(this.#dice);
    const ids = Array.from({ length: nodes }, (_, position) => position + 1);
    const voters = ids.slice(0, Math.max(3, nodes - 1));
    this.#hosts = ids.map((id) => this.#createHost(id, voters.includes(id) ? voters : []));
  }

  /** Performs one random event. */
  step(): void {
    const host = this.#dice.pick(this.#hosts);
    const event = drawEvent(this.#dice, this.#weather);
    if (event === 'deliver') this.#deliver();
    else if (event === 'ready') this.#handleReady(host);
    else if (event === 'work') this.#workQueues(host);
    else if (event === 'tick') host.raft.tick();
    else if (event === 'propose') this.#propose(host);
    else if (event === 'read') this.#read(host);
    else if (event === 'confChange') this.#proposeConfChange(host);
    else if (event === 'compact') this.#compact(host);
    else if (event === 'transfer') host.raft.transferLeader(1 + this.#dice.below(this.#hosts.length));
    else if (event === 'forget') host.raft.forgetLeader();
    else if (event === 'campaign') host.raft.campaign();
    else if (event === 'restart') this.#restart(host);
    else if (event === 'partition') this.#partition();
    else if (event === 'unreachable') host.raft.reportUnreachable(1 + this.#dice.below(this.#hosts.length));
    else host.raft.reportSnapshot(1 + this.#dice.below(this.#hosts.length), this.#dice.coin() ? 'failed' : 'finished');
    this.#checkLeaders();
  }

  /** Stops the faults and checks that the cluster converges on one state, with a leader that accepts proposals. */
  heal(): void {
    this.#isFaulty = false;
    this.#isolated = new Set();
    const before = this.#promises.committed;
    for (let round = 0; round < 400; round++) {
      for (const host of this.#hosts) host.raft.tick();
      for (let turn = 0; turn < 6; turn++) this.#settle();
      for (const host of this.#hosts) {
        const { role, progress } = host.raft.status();
        if (role !== 'StateLeader') continue;
        if (round % 10 === 5) this.#propose(host);
        if (round % 10 === 9 && this.#isSettled(host, before)) return;
        // Report earlier lost snapshots as failed, as a real host would.
        for (const [id, { state }] of progress) {
          if (state === 'StateSnapshot') host.raft.reportSnapshot(id, 'failed');
        }
      }
    }
    const states = this.#hosts.map(({ id, raft, applied, confState }) => {
      const { role, term, lead, commit } = raft.status();
      const voters = `${confState.voters}&&${confState.votersOutgoing}`;
      return `${id}: ${role} term=${term} lead=${lead} commit=${commit} applied=${applied} voters=${voters}`;
    });
    throw new Error(`the cluster does not come to rest:\n${states.join('\n')}`);
  }

  summary(): ClusterSummary {
    return {
      committed: this.#promises.committed,
      terms: this.#promises.terms,
      reads: this.#promises.reads,
      snapshots: this.#snapshots,
      confChanges: this.#confChanges,
      restarts: this.#restarts,
    };
  }

  #createHost(id: NodeId, voters: readonly NodeId[]): Host {
    const disk = new Disk();
    const confState: ConfState = { ...emptyConfState, voters };
    if (voters.length > 0) disk.applySnapshot({ index: firstIndex, term: 1 as never, confState, data: stateBytes(0) });
    const host: Host = {
      id,
      disk,
      raft: undefined as unknown as Raft,
      state: 0,
      applied: disk.lastIndex(),
      confState,
      appendWork: [],
      applyWork: [],
    };
    disk.makeSnapshot = () => {
      if (this.#isFaulty && this.#dice.coin()) return undefined;
      const { applied: index } = host;
      const term = disk.term(index);
      return term === undefined ? undefined : { index, term, confState: host.confState, data: stateBytes(host.state) };
    };
    this.#boot(host);
    return host;
  }

  /** Starts a node from its disk alone. The state machine restarts from its last snapshot. */
  #boot(host: Host): void {
    const snapshot = host.disk.lastSnapshot;
    host.state = stateOf(snapshot.data);
    host.applied = snapshot.index;
    host.confState = snapshot.confState;
    host.appendWork = [];
    host.applyWork = [];
    host.raft = new Raft({
      ...this.#rules,
      id: host.id,
      storage: host.disk,
      applied: snapshot.index,
      random: () => this.#dice.next(),
    });
  }

  #restart(host: Host): void {
    this.#restarts++;
    this.#boot(host);
  }

  #deliver(): void {
    if (this.#network.length === 0) return;
    const position = this.#isFaulty ? this.#dice.below(this.#network.length) : 0;
    const message = this.#network[position] as Message;
    const dice = this.#isFaulty ? this.#dice.below(10) : 9;
    // One message in ten is dropped, and one in ten stays queued to be delivered again.
    if (dice !== 1) this.#network.splice(position, 1);
    if (dice === 0 || this.#isolated.has(message.from) !== this.#isolated.has(message.to)) return;
    this.#hosts[message.to - 1]?.raft.step(message);
  }

  #handleReady(host: Host): void {
    if (!host.raft.hasReady()) return;
    const ready = host.raft.ready();
    for (const { index, context } of ready.readStates) this.#promises.onAnswer(index, context);
    for (const message of ready.messages) {
      if (message.type === 'MsgStorageAppend') host.appendWork.push(message);
      else if (message.type === 'MsgStorageApply') host.applyWork.push(message);
      else this.#post(message);
    }
  }

  #workQueues(host: Host): void {
    const append = host.appendWork.length > 0 && (host.applyWork.length === 0 || this.#dice.coin());
    const message = append ? host.appendWork.shift() : host.applyWork.shift();
    if (message === undefined) return;
    if (append) this.#write(host, message);
    else this.#apply(host, message.entries);
    // Simulate a crash after the work is done but before its responses are delivered.
    if (this.#isFaulty && this.#dice.below(200) === 0) {
      this.#restart(host);
      return;
    }
    for (const response of message.responses) {
      if (response.to === host.id) host.raft.step(response);
      else this.#post(response);
    }
  }

  #write(host: Host, { term, vote, commit, entries, snapshot }: Message): void {
    if (snapshot !== undefined) {
      this.#snapshots++;
      host.disk.applySnapshot(snapshot);
      host.state = stateOf(snapshot.data);
      host.applied = snapshot.index;
      host.confState = snapshot.confState;
      this.#promises.onInstalled(snapshot.index, host.state);
    }
    host.disk.append(entries);
    if (term > 0) host.disk.setHardState({ term, vote, commit });
  }

  #apply(host: Host, entries: readonly Entry[]): void {
    for (const entry of entries) {
      // Skip entries that are covered by an installed or pending snapshot.
      if (entry.index <= host.applied) continue;
      if (entry.index !== host.applied + 1 && host.raft.status().pendingSnapshot > entry.index) return;
      assert(entry.index === host.applied + 1, `${host.id} applies ${entry.index} behind ${host.applied}`);
      if (entry.type !== 'EntryNormal') {
        const change = decodeConfChange(entry.type, entry.data);
        const confState = host.raft.applyConfChange(change, entry.index);
        if (confState === undefined) return;
        host.confState = confState;
        if (change.kind !== 'leave-joint') this.#confChanges++;
      }
      host.applied = entry.index;
      host.state = nextState(host.state, entry);
      this.#promises.onApplied(host.id, entry, host.state);
    }
  }

  #propose({ raft }: Host): void {
    raft.propose(numberBytes(++this.#proposals));
  }

  #read({ raft }: Host): void {
    this.#promises.onRead((context) => raft.readIndex(context) === undefined);
  }

  #proposeConfChange({ raft }: Host): void {
    const single = (): ConfChangeSingle => ({
      type: this.#dice.pick([
        'ConfChangeAddNode',
        'ConfChangeAddNode',
        'ConfChangeRemoveNode',
        'ConfChangeAddLearnerNode',
      ]),
      nodeId: 1 + this.#dice.below(this.#hosts.length),
    });
    const step = this.#dice.pick<ConfStep>([
      { kind: 'one-step', ...single() },
      { kind: 'enter-joint', changes: Array.from({ length: 1 + this.#dice.below(3) }, single) },
      { kind: 'leave-joint' },
    ]);
    raft.proposeConfChange({ ...step, context: emptyBytes });
  }

  #compact({ disk, applied, confState, state }: Host): void {
    if (applied <= disk.lastSnapshot.index || applied > disk.lastIndex()) return;
    disk.createSnapshot(applied, confState, stateBytes(state));
    disk.compact(applied);
  }

  #post(message: Message): void {
    this.#promises.onSent(message);
    this.#network.push(message);
    // The network has a limited capacity, beyond which it drops a random message.
    if (this.#network.length > 400) this.#network.splice(this.#dice.below(this.#network.length), 1);
  }

  #checkLeaders(): void {
    for (const { id, raft } of this.#hosts) this.#promises.onStatus(id, raft.status());
  }

  #settle(): void {
    for (const host of this.#hosts) {
      this.#handleReady(host);
      while (host.appendWork.length + host.applyWork.length > 0) this.#workQueues(host);
    }
    for (let left = this.#network.length; left > 0; left--) this.#deliver();
    this.#checkLeaders();
  }

  /** Whether this leader has committed a new entry and all members have applied its whole log. */
  #isSettled(leader: Host, before: number): boolean {
    const { config, commit, lastIndex } = leader.raft.status();
    if (commit <= before || commit !== lastIndex || leader.applied !== commit) return false;
    return memberIds(config).every((id) => {
      const host = this.#hosts[id - 1] as Host;
      return host.applied === leader.applied && host.state === leader.state;
    });
  }

  /** Isolates a random set of nodes, or heals the partition. */
  #partition(): void {
    const isHealing = this.#isolated.size > 0 && this.#dice.coin();
    this.#isolated = new Set(this.#hosts.map(({ id }) => id).filter(() => !isHealing && this.#dice.below(3) === 0));
  }
}
