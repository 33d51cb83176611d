/**
 * What the "backends" scenario adds to a fleet run: a caller of Publish, and a group of three Pull members and perhaps a Node
 * member, beside the callers of Work. They follow the manual, and send each attempt to either of two gateways.
 */
import { createClient, type Client as Stub } from '@connectrpc/connect';
import { type Client, codec, errorCatalogue, isDomainError } from '@fleetmq/client';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import type { Random } from '@fleetmq/shared';
import type { Reference } from '../../controllers/reference.ts';
import { SimProcess } from '../../process.ts';
import type { Phase } from '../checks/convergence.ts';
import type { Deletions } from '../checks/deletions.ts';
import type { FleetInvariants } from '../checks/invariants.ts';
import { openClient } from '../clients/open-client.ts';
import { SimGateway } from '../gateway.ts';
import { attempt, oneOf } from '../operations.ts';
import { transportsOf } from '../transports.ts';
import {
  clientAddress,
  clientNumberOf,
  type FleetWorld,
  gatewayAddress,
  secondGatewayAddress,
  urlOf,
} from '../world.ts';
import { MessageLedger } from './ledger.ts';
import type { BackendSeed } from './seed.ts';
import { WorkCallers } from './work-callers.ts';

const topic = 'messages';
const group = 'backends';
const processingSeconds = 4;
const callOptions = { timeoutMs: 5_000 };
const retriedStatuses = ['unavailable', 'deadline_exceeded', 'resource_exhausted'];
const settledWithinMs = 120_000;

type Messages = Stub<typeof MessageService>;

export class BackendWorkload {
  readonly #world: FleetWorld;
  readonly #seed: BackendSeed;
  readonly #lost: ReadonlySet<string>;
  readonly #random: Random;
  readonly #ledger: MessageLedger;
  readonly #secondGateway: SimGateway;
  readonly #stubs: readonly Messages[];
  readonly #client: Client;
  readonly #workCallers: WorkCallers;
  #isCalm = false;
  #isPublishing = true;

  constructor(world: FleetWorld, seed: BackendSeed, { lost }: FleetInvariants, reference: Reference) {
    this.#world = world;
    this.#seed = seed;
    this.#lost = lost;
    this.#random = world.random('backends');
    this.#ledger = new MessageLedger(world, lost, seed.isOrderly);
    this.#secondGateway = new SimGateway(world, reference, secondGatewayAddress);
    const process = new SimProcess({ name: 'backends', time: world.scheduler.time });
    const transportAt = transportsOf(world, process, clientAddress + clientNumberOf('backends'));
    this.#stubs = [gatewayAddress, secondGatewayAddress].map((each) =>
      createClient(MessageService, transportAt(urlOf(each))),
    );
    this.#client = openClient(world, clientNumberOf('node backend'), true);
    this.#workCallers = new WorkCallers(world, seed, {
      client: this.#client,
      ledger: this.#ledger,
      call: (call) => this.#call(call),
      happens: (probability) => this.#happens(probability),
      passUpTo: (maxMs) => this.#passUpTo(maxMs),
    });
  }

  async prepare(deletions: Deletions): Promise<void> {
    const { replicationFactor, minInsyncReplicas } = this.#world.seed;
    const config = { 'min.insync.replicas': String(minInsyncReplicas), 'retention.ms': '-1' };
    await this.#client.admin.topics.create(topic, { partitions: this.#seed.partitions, replicationFactor, config });
    await this.#workCallers.prepare(deletions);
    this.#secondGateway.start();
  }

  start(): void {
    void this.#publish();
    this.#workCallers.start();
    for (let count = 0; count < 3; count++) void this.#restarting(() => this.#pull());
    if (this.#seed.hasNodeMember) void this.#restarting(() => this.#consume());
  }

  rest(): void {
    this.#isCalm = true;
  }

  /** `elapsedMs` is the time since the faults ended. */
  settlePhase(elapsedMs: number): Phase {
    const wants = (): string | undefined => {
      const { unhandledCount } = this.#ledger;
      if (this.#lost.size > 0) return undefined;
      if (this.#isPublishing) return 'a Publish has not succeeded';
      return unhandledCount === 0 ? this.#workCallers.wants : `${unhandledCount} messages are not handled`;
    };
    return {
      name: 'backends handle every published message and job',
      withinMs: elapsedMs + settledWithinMs,
      begin: () => undefined,
      wants,
    };
  }

  async #publish(): Promise<void> {
    for (let call = 0; !this.#isCalm; call++) {
      const messages = ['', '', 'a', 'b', `k${call}`].map((key, index) => ({ key, text: `${call}.${index}` }));
      const { receipts } = await this.#call((stub) =>
        stub.publish({ topic, messages, idempotencyKey: String(call) }, callOptions),
      );
      for (const [index, receipt] of receipts.entries()) this.#ledger.stored(`${call}.${index}`, receipt);
      await this.#passUpTo(800);
    }
    this.#isPublishing = false;
  }

  async #restarting(member: () => Promise<void>): Promise<void> {
    for (;;) {
      await this.#passUpTo(3_000);
      await attempt(this.#world, 'backends: members that ended', member);
    }
  }

  /** Runs one member until it leaves or crashes. */
  async #pull(): Promise<void> {
    const { maxMessages, isOrderly } = this.#seed;
    const request = {
      topic,
      group,
      maxMessages,
      asText: true,
      cursor: '',
      processingTimeout: { seconds: BigInt(processingSeconds) },
    };
    while (!this.#happens(0.08)) {
      const { messages, cursor, rejoined } = await this.#call((stub) => stub.pull(request, callOptions));
      if (rejoined) this.#world.counts.add('backends: rejoins');
      if (!isOrderly && this.#happens(0.04)) return;
      await this.#passUpTo(!isOrderly && this.#happens(0.04) ? 3_000 * processingSeconds : 500);
      for (const message of messages) this.#ledger.handled(message.text, message);
      request.cursor = cursor;
    }
    await this.#call((stub) => stub.pull({ ...request, leave: true }, callOptions));
  }

  async #consume(): Promise<void> {
    const consumer = this.#client.consumer({ topic, group, from: 'earliest', value: codec.string });
    void this.#passUpTo(15_000).then(() => (this.#isCalm ? undefined : consumer.close()));
    await consumer.run({ byKey: false, eachRecord: (record) => this.#ledger.handled(record.value as string, record) });
  }

  /** Retries what the manual says to retry, and also repeats some calls as if their responses had been lost. */
  async #call<Response>(call: (stub: Messages) => Promise<Response>): Promise<Response> {
    for (;;) {
      try {
        const response = await call(oneOf(this.#random, this.#stubs));
        if (!this.#happens(0.1)) return response;
        this.#world.counts.add('fault: discarded response');
      } catch (error) {
        if (!isDomainError(error) || (error.code === 'PROCESSING_TIMEOUT' && !this.#seed.isOrderly)) throw error;
        this.#world.counts.add(`backends: ${error.code}`);
        if (!retriedStatuses.includes(errorCatalogue[error.code].status))
          this.#ledger.fail('a fault gives a status that callers retry', `${error.code}: ${error.message}`);
        await this.#passUpTo(500);
      }
    }
  }

  #happens(probability: number): boolean {
    return !this.#isCalm && this.#random.next() < probability;
  }

  #passUpTo(maxMs: number): Promise<void> {
    return this.#world.scheduler.time.pass(this.#random.next() * maxMs);
  }
}
