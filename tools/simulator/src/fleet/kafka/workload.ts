/**
 * What the "kafka" scenario adds to a fleet run: Kafka clients, a second gateway, and the faults that need two
 * gateways. The clients share the fleet's history and group ledger, so the same checks judge them.
 */
import { groupsTopic, transactionsTopic } from '@fleetmq/metadata';
import type { Random } from '@fleetmq/shared';
import type { Reference } from '../../controllers/reference.ts';
import { FaultTimes } from '../../fault-times.ts';
import { SimProcess } from '../../process.ts';
import type { SimBrokers } from '../brokers.ts';
import type { Phase } from '../checks/convergence.ts';
import type { GroupLedger } from '../checks/group-ledger.ts';
import type { FleetHistory } from '../checks/history.ts';
import type { FleetInvariants } from '../checks/invariants.ts';
import { Lives } from '../clients/lives.ts';
import { SimGateway } from '../gateway.ts';
import type { KafkaClientSeed } from '../seed.ts';
import { addressesOfBroker, type FleetWorld, gatewayAddress, secondGatewayAddress } from '../world.ts';
import type { KafkaClient } from './connection.ts';
import { ConsumerMember } from './consumer-member.ts';
import { Generations } from './generations.ts';
import { KafkaMember } from './member.ts';
import { KafkaWriter } from './writer.ts';

export interface KafkaParts {
  readonly brokers: SimBrokers;
  readonly gateway: SimGateway;
  readonly reference: Reference;
  readonly invariants: FleetInvariants;
  readonly history: FleetHistory;
  readonly ledger: GroupLedger;
}

const memberCount = 3;
const staticRate = 0.4;
const stableWithinMs = 30_000;
/** How long a deposed coordinator stays cut off. */
const strandedMs = 6_000;
/** Misrouted requests change their gateway at this interval. */
const routeMs = 1_000;

export class KafkaWorkload {
  readonly #world: FleetWorld;
  readonly #seed: KafkaClientSeed;
  readonly #parts: KafkaParts;
  readonly #random: Random;
  readonly #times: FaultTimes;
  readonly #secondGateway: SimGateway;
  readonly #generations: Generations;
  readonly #writers: readonly KafkaWriter[];
  readonly #lives: Lives[] = [];
  #stranding: { readonly fromMs: number; readonly apis: readonly string[] } | undefined;
  #isCalm = false;

  constructor(world: FleetWorld, seed: KafkaClientSeed, parts: KafkaParts) {
    this.#seed = seed;
    this.#world = world;
    this.#parts = parts;
    this.#random = world.random('kafka');
    this.#times = new FaultTimes(
      { ...world, seed: { ...world.seed, faultEveryMs: 10_000, faultLastsMs: 5_000 } },
      this.#random,
    );
    this.#secondGateway = new SimGateway(world, parts.reference, secondGatewayAddress);
    this.#generations = new Generations(world);
    this.#writers = [null, 'writer'].map((transactionalId) => {
      const process = new SimProcess({ name: transactionalId ?? 'idempotent', time: world.scheduler.time });
      return new KafkaWriter(this.#clientOf(process), parts.history, transactionalId);
    });
  }

  /** Whether the writers have stopped. They retry forever, so they are not awaited once a partition is lost. */
  get isIdle(): boolean {
    return this.#isLost || this.#writers.every(({ isIdle }) => isIdle);
  }

  start(): void {
    this.#secondGateway.start();
    for (const writer of this.#writers) void writer.run();
    for (let number = 0; number < memberCount; number++) this.#startMember(`member-${number}`);
    this.#times.start(10_000, () => this.#inject());
  }

  rest(): void {
    this.#isCalm = true;
    this.#stranding = undefined;
    this.#times.end();
    this.#secondGateway.start();
    for (const lives of this.#lives) lives.rest();
  }

  /** `elapsedMs` is the time since the faults ended. */
  stablePhase(elapsedMs: number): Phase {
    const sinceMs = this.#world.scheduler.time.nowMs;
    return {
      name: 'the Kafka group becomes stable within a bounded time',
      withinMs: elapsedMs + stableWithinMs,
      begin: () => undefined,
      wants: () => (this.#isLost ? undefined : this.#generations.wants(sinceMs, memberCount)),
    };
  }

  get #isLost(): boolean {
    return this.#parts.invariants.lost.size > 0;
  }

  #clientOf(process: SimProcess): KafkaClient {
    const gatewaysFor = (api: string): readonly SimGateway[] => this.#gatewaysFor(api);
    return {
      world: this.#world,
      process,
      random: this.#random,
      gatewaysFor,
      stallRate: this.#seed.stallRate,
      isCalm: () => this.#isCalm,
    };
  }

  #startMember(name: string): void {
    const generations = this.#generations;
    const parts = { ...this.#parts, generations, name, isStatic: this.#random.next() < staticRate };
    const { seed, kafkaGroupProtocol = seed % 2 === 0 ? 'consumer' : 'classic' } = this.#world.seed;
    const Member = kafkaGroupProtocol === 'consumer' ? ConsumerMember : KafkaMember;
    let incarnation = 0;
    const start = (): void => {
      const process = lives.newProcess(`${name}.${incarnation++}`);
      const member = new Member(this.#clientOf(process), parts);
      const end = (): void => void generations.members.delete(member);
      generations.members.add(member);
      lives.befall({ process, leave: () => member.leave(), end });
      void member.run().then(() => {
        end();
        lives.ended(process);
      });
    };
    const options = { random: this.#random, kind: 'kafka: members', awayMaxMs: 4_000, hasDoubles: true, start };
    const lives = new Lives(this.#world, options);
    this.#lives.push(lives);
    start();
  }

  #gatewaysFor(api: string): readonly SimGateway[] {
    const { gateway } = this.#parts;
    if (this.#stranding === undefined) return [gateway, this.#secondGateway];
    const { fromMs, apis } = this.#stranding;
    const period = Math.floor((this.#world.scheduler.time.nowMs - fromMs) / routeMs);
    const isMisrouted = period % 2 === 1 && apis.includes(api);
    return [isMisrouted ? this.#secondGateway : gateway];
  }

  #inject(): void {
    const choice = this.#random.next();
    if (choice < 0.25) {
      this.#world.counts.add('fault: second-gateway-kill');
      this.#secondGateway.kill();
      this.#times.undoLater(() => this.#secondGateway.start());
    } else if (this.#stranding === undefined) this.#strandCoordinator(choice < 0.75 ? transactionsTopic : groupsTopic);
  }

  /**
   * Cuts a coordinator off from the other brokers, and both it and the second gateway from the controllers. Once it is
   * deposed, only some APIs are routed to that gateway, because the first write would reveal that it no longer leads.
   */
  #strandCoordinator(topic: string): void {
    const { network, seed, counts, trace, scheduler } = this.#world;
    const { invariants, brokers } = this.#parts;
    const leaderId = invariants.partitions.find((each) => each.topic === topic)?.leaderId;
    if (!leaderId) return;
    counts.add('fault: stranded-coordinator');
    trace.note('fault: stranded-coordinator', [leaderId]);
    const controllers = Array.from({ length: seed.controllers }, (_, index) => index + 1);
    const others = brokers.seats.flatMap(({ id }) => (id === leaderId ? [] : addressesOfBroker(id)));
    const cut = (one: number, peers: readonly number[]): void => {
      for (const peer of peers) {
        network.cut(one, peer);
        network.cut(peer, one);
      }
    };
    cut(secondGatewayAddress, controllers);
    for (const address of addressesOfBroker(leaderId)) cut(address, [gatewayAddress, ...controllers, ...others]);
    const { misroutedApis } = this.#seed;
    const certain = Math.floor(this.#random.next() * misroutedApis.length);
    const apis = misroutedApis.filter((_, index) => index === certain || this.#random.next() < 0.3);
    this.#stranding = { fromMs: scheduler.time.nowMs + seed.sessionTimeoutMs, apis };
    this.#times.after(seed.sessionTimeoutMs + strandedMs, () => {
      network.healAll();
      this.#stranding = undefined;
    });
  }
}
