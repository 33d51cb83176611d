/**
 * The conditions that a cluster must meet once all faults end (P25). Every partition accepts writes, then all replicas
 * are in sync and identical, and then everything can be read. An operator restarts brokers whose logs have failed. A
 * partition whose last in-sync copy is corrupt is considered lost and is no longer checked.
 */
import { transactionsTopic } from '@fleetmq/metadata';
import { isDomainError } from '@fleetmq/shared';
import type { Reference } from '../../controllers/reference.ts';
import type { SimBrokers } from '../brokers.ts';
import type { SimConsumer, SimProducer } from '../clients/clients.ts';
import type { KeyedCaller } from '../clients/keyed-caller.ts';
import type { LateTopic } from '../clients/late-topic.ts';
import type { RemadeTopic } from '../clients/remade-topic.ts';
import type { ControllerChanges } from '../controller-changes.ts';
import type { MoveTrial } from '../move-trial.ts';
import type { WatchedPartition } from '../partition-watch.ts';
import { type FleetWorld, partitionName, topicName } from '../world.ts';
import type { Deletions } from './deletions.ts';
import type { GroupLedger } from './group-ledger.ts';
import type { FleetInvariants } from './invariants.ts';

export interface Phase {
  readonly name: string;
  /** Measured from the end of the faults. */
  readonly withinMs: number;
  /** The deadline moves by this much for as long as `wants` shows progress. */
  readonly graceMs?: number;
  begin(): void;
  /** Describes the first unmet condition. */
  wants(): string | undefined;
}

export interface ConvergenceParts {
  readonly brokers: SimBrokers;
  readonly invariants: FleetInvariants;
  readonly reference: Reference;
  readonly producers: readonly SimProducer[];
  readonly keyedCaller: KeyedCaller | undefined;
  readonly transactors: readonly { readonly isIdle: boolean }[];
  readonly remade: RemadeTopic | undefined;
  /** The groups also consume this topic. */
  readonly lateTopic: LateTopic | undefined;
  /** The groups that have members. */
  readonly groups: readonly GroupLedger[];
  readonly consumer: SimConsumer;
  readonly direct: SimConsumer;
  readonly deletions: Deletions;
  /** Reads the members' output topic. Undefined if there is none. */
  readonly output: SimConsumer | undefined;
  /** Undefined if the controller quorum does not change. */
  readonly controllerChanges: ControllerChanges | undefined;
  /** Undefined if no reassignment is throttled. */
  readonly moveTrial: MoveTrial | undefined;
}

const writableWithinMs = 20_000;
const moveTrialMs = 40_000;
const lookEveryMs = 100;
export const operatorEveryMs = 5_000;

export class Convergence {
  readonly #world: FleetWorld;
  readonly #parts: ConvergenceParts;
  readonly lost: Set<string>;

  constructor(world: FleetWorld, parts: ConvergenceParts) {
    this.#world = world;
    this.#parts = parts;
    this.lost = parts.invariants.lost;
  }

  phases(): readonly Phase[] {
    const { healMs } = this.#world.seed;
    const wellWithinMs = healMs + (this.#parts.moveTrial === undefined ? 0 : moveTrialMs);
    const all = 'all replicas are in sync and equal within a bounded time';
    const written = new Map<number, boolean>();
    const read = new Set<string>();
    const wantedReads = this.#parts.remade === undefined ? 2 : 3;
    return [
      {
        name: 'each partition takes writes again within a bounded time',
        withinMs: writableWithinMs,
        begin: () => {
          this.#operate();
          this.#writeToNew(written);
        },
        wants: () => {
          this.#writeToNew(written);
          const waiting = this.#ofLoad().filter(({ partition }) => written.get(partition) !== true);
          return waiting.length === 0
            ? undefined
            : `no write to ${waiting.map((each) => this.#describe(each)).join('; ')}`;
        },
      },
      { name: all, withinMs: healMs, begin: () => undefined, wants: this.#rarely(() => this.#wantsOfReplicas()) },
      ...this.#phasesOfFew(wellWithinMs),
      {
        name: 'everything can be read within a bounded time',
        withinMs: wellWithinMs + 30_000,
        begin: () => {
          const { consumer, direct, remade } = this.#parts;
          if (this.lost.size > 0) return;
          void this.#read(consumer, read, 'by the gateway');
          void this.#read(direct, read, 'from the brokers');
          if (remade !== undefined) void this.#read(remade, read, 'the one that was made anew');
        },
        wants: () =>
          read.size === wantedReads || this.lost.size > 0 ? undefined : `read to the end: ${[...read].join(', ')}`,
      },
      {
        name: 'the group reaches the end within a bounded time',
        withinMs: wellWithinMs + 60_000,
        // A member that commits a transaction per batch can be far slower than the producers were.
        graceMs: 5_000,
        begin: () => undefined,
        wants: this.#rarely(() => this.#wantsOfGroup()),
      },
      {
        name: 'all output can be read within a bounded time',
        withinMs: wellWithinMs + 90_000,
        begin: () => {
          const { output } = this.#parts;
          if (output === undefined || this.lost.size > 0) return;
          void this.#read({ readAll: () => this.#readOutput(output) }, read, 'what was made');
        },
        wants: () => {
          const isOver = this.#parts.output === undefined || this.lost.size > 0 || read.has('what was made');
          return isOver ? undefined : "the members' output was not read to the end";
        },
      },
    ];
  }

  /** The phases that only a few seeds have. */
  #phasesOfFew(withinMs: number): readonly Phase[] {
    const { controllerChanges, moveTrial } = this.#parts;
    const phases: Phase[] = [];
    if (controllerChanges !== undefined) {
      const name = 'every node knows the quorum within a bounded time';
      phases.push({ name, withinMs, begin: () => undefined, wants: this.#rarely(() => controllerChanges.wants()) });
    }
    if (moveTrial !== undefined) {
      const name = 'a throttled move ends within a bounded time';
      phases.push({ name, withinMs, begin: () => void moveTrial.run(), wants: () => moveTrial.step });
    }
    return phases;
  }

  #partitions(): readonly WatchedPartition[] {
    return this.#parts.invariants.partitions.filter((each) => !this.lost.has(partitionName(each)));
  }

  #ofLoad(): readonly WatchedPartition[] {
    return this.#partitions().filter(({ topic }) => topic === topicName);
  }

  /** Starts a write to each partition that has none yet. An earlier operator request may still add partitions. */
  #writeToNew(written: Map<number, boolean>): void {
    for (const each of this.#ofLoad()) {
      if (written.has(each.partition)) continue;
      written.set(each.partition, false);
      void this.#write(each, written);
    }
  }

  async #write(place: WatchedPartition, written: Map<number, boolean>): Promise<void> {
    const { partition } = place;
    const producer = this.#parts.producers[0] as SimProducer;
    while (!written.get(partition) && this.#world.failure === undefined && !this.lost.has(partitionName(place))) {
      if (await producer.probe(partition)) written.set(partition, true);
    }
  }

  async #read(consumer: Pick<SimConsumer, 'readAll'>, read: Set<string>, how: string): Promise<void> {
    while (!read.has(how) && this.#world.failure === undefined) {
      try {
        await consumer.readAll();
        read.add(how);
      } catch (error) {
        if (!isDomainError(error)) throw error;
      }
    }
  }

  /**
   * Rereads the output until no commit happens during a read. Members may still be processing inputs that retention has
   * deleted, which no earlier phase waited for.
   */
  async #readOutput(output: SimConsumer): Promise<void> {
    const commits = (): number => this.#parts.groups.reduce((sum, { answeredCommits }) => sum + answeredCommits, 0);
    let before: number;
    do {
      before = commits();
      await output.readAll();
      // A read can be shorter than a member's transaction.
      await this.#world.scheduler.time.pass(1_000);
    } while (commits() !== before);
  }

  /** Does what an operator would, at regular intervals. */
  #operate(looks = 1): void {
    const { scheduler, seed } = this.#world;
    scheduler.time.after(operatorEveryMs, () => {
      if (looks > 1) this.#giveUpRotten();
      this.#parts.controllerChanges?.restartStranded();
      this.#parts.brokers.restartFailed();
      if (this.#world.failure === undefined && scheduler.time.nowMs < seed.faultsMs + seed.healMs)
        this.#operate(looks + 1);
    });
  }

  /** Marks partitions as lost if their only in-sync copy is still the corrupt one, which cannot be replicated. */
  #giveUpRotten(): void {
    for (const each of this.#partitions()) {
      if (!each.inSyncReplicas.every((id) => this.#parts.brokers.seat(id).isDamaged)) continue;
      this.#world.counts.add('partitions lost with a rotten disk');
      this.lost.add(partitionName(each));
    }
  }

  #wantsOfReplicas(): string | undefined {
    const { reference, brokers, producers, keyedCaller, transactors, remade } = this.#parts;
    const away = reference.image.brokers().find(({ state }) => state !== 'active');
    if (away !== undefined) return `broker ${away.brokerId} is ${away.state}`;
    // The keyed caller retries for the whole healing period, even if its partition is lost.
    const keyed = keyedCaller?.waitsFor;
    const isWaiting =
      (keyed !== undefined && !this.lost.has(partitionName(keyed))) || producers.some(({ isIdle }) => !isIdle);
    if (isWaiting) return 'a producer is waiting for a response';
    if (transactors.some(({ isIdle }) => !isIdle)) return 'a producer has a transaction open';
    if (remade?.isIdle === false) return 'a topic is being recreated or written to';
    for (const image of this.#partitions()) {
      if (image.move !== undefined || image.leaderId === 0 || image.inSyncReplicas.length < image.replicas.length) {
        return this.#describe(image);
      }
      const ends = image.replicas.map((id) => {
        const replica = brokers.seat(id).life?.node?.partitions.find(image.topicId, image.partition);
        return replica?.failure === undefined ? [replica?.log?.endOffset, replica?.state.highWatermark] : [];
      });
      const [end] = ends[0] ?? [];
      if (!ends.flat().every((each) => each === end) || end === undefined || ends.some(({ length }) => length === 0)) {
        return `${this.#describe(image)}: ends and watermarks ${JSON.stringify(ends)}`;
      }
      // Without the coordinator's log, a transaction's outcome cannot be determined.
      if (this.lost.has(partitionName({ topic: transactionsTopic, partition: 0 }))) continue;
      const { log } = brokers.seat(image.leaderId).life?.node?.partitions.find(image.topicId, image.partition) ?? {};
      const [open] = log?.openTransactions() ?? [];
      if (open !== undefined) return `${partitionName(image)}: a transaction is open since ${open.firstOffset}`;
    }
    return undefined;
  }

  #wantsOfGroup(): string | undefined {
    const { groups, consumer, lateTopic } = this.#parts;
    if (this.lost.size > 0) return undefined;
    const inputs = [...consumer.read.keys()].map((partition) => {
      const offsets = this.#inputsOf(partition).map(({ offset }) => offset);
      return { place: { topic: topicName, partition }, offsets };
    });
    if (lateTopic !== undefined) {
      const { place, offsets } = lateTopic;
      if (offsets === undefined) return `${partitionName(place)} does not have all of its records`;
      inputs.push({ place, offsets: [...offsets] });
    }
    for (const { place, offsets } of inputs) {
      for (const group of groups) {
        const wanted = group.wants(place, offsets);
        if (wanted !== undefined) return wanted;
      }
    }
    return undefined;
  }

  /**
   * The records of the final read that may not be deleted. Retention or compaction may have removed the others before
   * the members reached them.
   */
  #inputsOf(partition: number): readonly { readonly offset: number; readonly text: string }[] {
    const { consumer, deletions } = this.#parts;
    const read = consumer.read.get(partition) ?? [];
    if (this.#world.seed.cleanup === 'compact') return read.slice(-1);
    const start = deletions.allowedStart({ topic: topicName, partition });
    return read.filter(({ offset }) => offset >= start);
  }

  /** Checks that each input appears in the output exactly once. Call this after all phases have ended. */
  judgeOutput(): void {
    const { consumer, output } = this.#parts;
    if (output === undefined || this.lost.size > 0) return;
    for (const partition of consumer.read.keys()) {
      const made = new Map<string, number>();
      for (const { text } of output.read.get(partition) ?? []) {
        const input = text.slice(0, text.indexOf('@'));
        made.set(input, (made.get(input) ?? 0) + 1);
      }
      this.#world.counts.add('inputs with an output', made.size);
      const missing = this.#inputsOf(partition).filter(({ text }) => !made.has(text));
      const doubled = [...made].filter(([, count]) => count > 1).map(([text]) => text);
      if (missing.length + doubled.length === 0) continue;
      const text = `partition ${partition}: missing ${JSON.stringify(missing.slice(0, 5))}; more than once ${doubled.slice(0, 5)}`;
      this.#world.fail('safety', 'each input is in the output once', text);
    }
  }

  #rarely(wants: () => string | undefined): () => string | undefined {
    let atMs = 0;
    let last: string | undefined = 'not checked yet';
    return () => {
      const { nowMs } = this.#world.scheduler.time;
      if (nowMs < atMs) return last;
      atMs = nowMs + lookEveryMs;
      last = wants();
      return last;
    };
  }

  #describe(image: WatchedPartition): string {
    const { topicId, partition, leaderId, leaderEpoch, replicas, inSyncReplicas, move } = image;
    const ends = this.#parts.brokers.seats.map(({ id, life }) => {
      const replica = life?.node?.partitions.find(topicId, partition);
      const { log, state, failure } = replica ?? {};
      return `${id}: ${state?.role} ${log?.durableEndOffset}/${log?.endOffset} hw ${state?.highWatermark} ${failure?.code ?? ''}`;
    });
    const moving = move === undefined ? '' : ', moving';
    return `${partitionName(image)}, leader ${leaderId} of epoch ${leaderEpoch}, replicas ${replicas}, in sync ${inSyncReplicas}${moving} (${ends.join(', ')})`;
  }
}
