/** A trial checks one feature in its own queue, by repeating a short round of calls for as long as the faults last. */
import { type Client, type CreateQueueOptions, codec, type Queue } from '@fleetmq/client';
import { insist } from '../../operations.ts';
import type { QueueContext, SideQueue } from '../context.ts';

export abstract class Trial implements SideQueue {
  readonly name: string;
  abstract readonly settings: CreateQueueOptions;
  protected readonly context: QueueContext;
  protected readonly admin: Client['admin'];
  protected readonly queue: Queue<string, string, string>;
  protected roundId = '';
  /** What the round is waiting for. Undefined once the last has ended. */
  #wanted: string | undefined = 'its first round';

  constructor(name: string, context: QueueContext, client: Client) {
    this.name = name;
    this.context = context;
    this.admin = client.admin;
    this.queue = client.queue(name, { value: codec.string });
  }

  start(): void {
    void this.#run();
  }

  async judge(): Promise<string | undefined> {
    return this.#wanted && `the trial "${this.name}" is waiting for ${this.#wanted}`;
  }

  protected abstract round(): Promise<void>;

  protected pass(ms: number): Promise<void> {
    return this.context.world.scheduler.time.pass(ms);
  }

  /** Polls `isDone` until it is true. A call that fails is tried again. */
  protected async until(wanted: string, isDone: () => unknown): Promise<void> {
    this.#wanted = wanted;
    for (let done: unknown; ; await this.pass(400)) {
      await insist(this.context.world, async () => (done = await isDone()));
      if (done) return;
    }
  }

  protected fail(rule: string, text: string): void {
    this.context.ledger.failRule(rule, `queue ${this.name}: ${text}`);
  }

  async #run(): Promise<void> {
    for (let round = 0; !this.context.isCalm(); round++) {
      this.roundId = `r${round}`;
      await this.round();
      this.context.world.counts.add(`queue trials: ${this.name}`);
      await this.pass(500);
    }
    this.#wanted = undefined;
  }
}

export const ignoreErrors = { onError: (): void => undefined };
