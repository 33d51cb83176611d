/**
 * Checks erasing. A round gives a new user and a bystander jobs in every state, and erases the user. From then on, a replica whose clean
 * time is later must not have the user's texts, and in the end every replica must have such a time. It needs `QueueSeed.removalLagMs`.
 */
import { type CreateQueueOptions, type JobPosition, NonRetriableError, type RunningJob } from '@fleetmq/client';
import { QueueService } from '@fleetmq/gen/client/queue';
import { queuesTopic } from '@fleetmq/shared';
import { wallStartMs } from '../../../process.ts';
import { recordsOf } from '../../checks/committed.ts';
import { withoutFrames } from '../workers.ts';
import { ignoreErrors, neverMs, Trial } from './trial.ts';

const utf8 = new TextDecoder();

export class ErasureTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1, leaseMs: 4_000, keepResultsMs: neverMs };
  readonly #erasures: { readonly texts: readonly string[]; readonly timeMs: number }[] = [];
  readonly #bystanders: JobPosition[] = [];
  #tryCount = 0;

  override start(): void {
    this.queue.work((job) => this.#handle(job), ignoreErrors);
    super.start();
  }

  override async judge(): Promise<string | undefined> {
    const waiting = (await super.judge()) ?? this.#judgeDisks();
    if (waiting !== undefined) return waiting;
    for (const position of this.#bystanders) {
      if ((await this.queue.job(position)) === undefined)
        this.fail("erasing spares other users' jobs", `the job at offset ${position.offset} is gone`);
    }
    return undefined;
  }

  protected async round(): Promise<void> {
    const { world, random } = this.context;
    const prefix = `${this.roundId}/`;
    const texts: string[] = [];
    await this.until('the queue to resume', () => this.admin.queues.resume(this.name).then(() => true));
    await this.addReminders(40);
    for (const kind of ['returns', 'dies', 'delayed', 'runs']) texts.push(await this.#addPair(prefix, kind));
    await this.pass(2_000 * random.next());
    // The queue stays paused after the last round, so its backlog is never read.
    await this.until('the queue to pause', () => this.admin.queues.pause(this.name).then(() => true));
    texts.push(await this.#addPair(prefix, 'waits'));
    for (let left = 4; left > 0; left--) await this.add('fills the look-ahead', { key: `other/${left}` });
    await this.until('the queue to read ahead', () => this.describe());
    texts.push(await this.#addPair(prefix, 'unread'));
    await this.#erase(prefix);
    const { nowMs, suspendedMs } = world.scheduler.time;
    // No broker's clock is further ahead than this.
    this.#erasures.push({ texts, timeMs: wallStartMs + suspendedMs + nowMs * (1 + world.seed.clockDrift) });
    for (let left = 4; left > 0; left--) {
      await this.pass(1_000);
      this.#judgeDisks();
    }
  }

  /** Returns the user's text. Each try has its own, because one that has failed may add its job after the erasure. */
  async #addPair(prefix: string, kind: string): Promise<string> {
    const delay = kind === 'delayed' ? { delayMs: neverMs } : {};
    let text = '';
    await this.until("the user's job", () => {
      text = `<secret ${++this.#tryCount}>`;
      return this.queue.add(`${text} ${kind}`, { ...delay, key: `${prefix}${this.#tryCount}` });
    });
    const { partition, offset } = await this.add(kind, { ...delay, key: `other/${this.#tryCount}` });
    this.#bystanders.push({ partition, offset });
    return text;
  }

  async #erase(prefix: string): Promise<void> {
    const request = { queue: this.name, selector: { keyPrefixes: [new TextEncoder().encode(prefix)] } };
    let cursor: bigint[] = [];
    await this.until('the erasure', async () => {
      const step = await this.admin.callIdempotent(QueueService.method.eraseJobs, { ...request, cursor }, {});
      if (step.errorMessage !== '') return false;
      cursor = step.cursor;
      return cursor.length === 0;
    });
  }

  /** Describes a replica that does not claim to be clean yet. */
  #judgeDisks(): string | undefined {
    let unclean: string | undefined;
    for (const seat of this.context.seats.filter(({ isDamaged }) => !isDamaged)) {
      for (const replica of seat.life?.node?.partitions.all() ?? []) {
        const { topic, log, failure, isBusy, name, cleanTimeMs = 0 } = replica;
        if (![this.name, queuesTopic].includes(topic) || log === undefined || failure !== undefined || isBusy) continue;
        const claimed = this.#erasures.filter(({ timeMs }) => timeMs < cleanTimeMs);
        if (claimed.length < this.#erasures.length) unclean = `${name} is not clean yet on broker ${seat.id}`;
        const stored = Array.from(recordsOf(seat.memory, replica), ({ value }) => utf8.decode(value)).join();
        const text = claimed.flatMap(({ texts }) => texts).find((each) => stored.includes(each));
        if (text !== undefined)
          this.fail('a clean replica has no erased job', `broker ${seat.id} has ${text} in ${name}`);
      }
    }
    return unclean;
  }

  async #handle(job: RunningJob<string, string>): Promise<string> {
    const { value } = job;
    await job.updateValue(value);
    if (value.endsWith('dies')) throw withoutFrames(new NonRetriableError(value));
    if (value.endsWith('runs')) await this.pass(2_000);
    return value;
  }
}
