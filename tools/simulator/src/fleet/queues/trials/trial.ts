/** A trial checks one feature in its own queue, by repeating a short round of calls for as long as the faults last. */
import {
  type Client,
  type CreateQueueOptions,
  codec,
  type JobOptions,
  type JobReceipt,
  type Queue,
  type QueueDescription,
} from '@fleetmq/client';
import { insist } from '../../operations.ts';
import type { QueueContext, SideQueue } from '../context.ts';

/** Longer than any run. */
export const neverMs = 3_600_000;
/** These take at least 30 s. */
const calmLooksMax = 75;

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

  /** Like `until`, but a healthy cluster that keeps responding without being done breaks the rule. */
  protected async promptly(rule: string, wanted: string, isDone: () => unknown): Promise<void> {
    let calmLooks = 0;
    await this.until(wanted, async () => {
      if (await isDone()) return true;
      if (this.context.isCalm() && ++calmLooks > calmLooksMax) this.fail(rule, `it is still waiting for ${wanted}`);
      return false;
    });
  }

  /** Returns the receipt of the try that succeeded. An earlier one may yet add the job too, at any time. */
  protected async add(value: string, options: JobOptions = {}): Promise<JobReceipt> {
    let receipt: JobReceipt | undefined;
    await this.until('a job to be added', async () => (receipt = await this.queue.add(value, options)));
    return receipt as JobReceipt;
  }

  /** Adds jobs that are never due, so that their page is worth evicting and later jobs get another. */
  protected async addReminders(length: number): Promise<void> {
    const reminders = Array.from({ length }, () => ({ value: 'reminder', delayMs: neverMs }));
    await this.until('its reminders to be added', () => this.queue.addMany(reminders));
  }

  protected describe(): Promise<QueueDescription> {
    return this.admin.queues.describe(this.name);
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
