/**
 * Judges a queue by the order of its clients' requests and responses, without looking into the coordinator.
 *
 * A request may take effect at any time after it was sent, and a response may be lost or arrive long after its lease
 * has expired. A rule therefore excuses whatever a request that was merely sent would explain, and holds a lease
 * against the queue only if its request was sent after the response that forbids it had arrived.
 */
import type { JobPosition } from '@fleetmq/coordinator';
import type { FleetWorld } from '../world.ts';

/** One record that a producer sends. Its value begins with its name and a space. */
export interface JobSpec {
  readonly name: string;
  readonly key: string | undefined;
  readonly id: string | undefined;
  readonly delayMs: number;
  readonly isAborted: boolean;
}

/** Times are virtual milliseconds, and infinite until the event has happened. `Wall` times include suspends. */
export interface TrackedJob extends JobSpec {
  readonly sentWallMs: number;
  /** Known once the job has been acknowledged or leased. */
  position: JobPosition | undefined;
  /** Whether a handler has returned normally. */
  isHandled: boolean;
  readonly leases: TrackedLease[];
  completionSentMs: number;
  completionConfirmedMs: number;
  /** When it first died. The operator lists each dead job before retrying it, so no first death is missed. */
  diedWallMs: number;
}

export interface TrackedLease {
  readonly job: TrackedJob;
  readonly attempt: number;
  /** When the request that returned this lease was sent. */
  readonly requestedMs: number;
  readonly receivedMs: number;
  readonly receivedWallMs: number;
  /** The lease cannot expire before this time. */
  heldUntilMs: number;
  settlement: Settlement | undefined;
  confirmedMs: number;
}

interface Settlement {
  readonly outcome: Outcome;
  readonly sentMs: number;
  /** The earliest time of the next attempt. */
  readonly dueWallMs: number;
}

export type Outcome = 'completed' | 'failed' | 'rejected' | 'released';

const never = Number.POSITIVE_INFINITY;

export class JobLedger {
  readonly #world: FleetWorld;
  readonly #lost: ReadonlySet<string>;
  readonly #jobs = new Map<string, TrackedJob>();
  readonly #byKey = new Map<string, TrackedJob[]>();
  /** For each ID, the one job that has run. */
  readonly #byId = new Map<string, TrackedJob>();

  /** Nothing is judged once `lost` has a partition. */
  constructor(world: FleetWorld, lost: ReadonlySet<string>) {
    this.#world = world;
    this.#lost = lost;
  }

  sends(spec: JobSpec): TrackedJob {
    const times = { completionSentMs: never, completionConfirmedMs: never, diedWallMs: never };
    const job: TrackedJob = {
      ...spec,
      ...times,
      sentWallMs: this.#wallMs,
      position: undefined,
      isHandled: false,
      leases: [],
    };
    this.#jobs.set(job.name, job);
    if (job.key !== undefined) this.#byKey.set(job.key, [...(this.#byKey.get(job.key) ?? []), job]);
    return job;
  }

  jobOf(value: Uint8Array | null | undefined): TrackedJob {
    const [name = ''] = new TextDecoder().decode(value ?? undefined).split(' ');
    const job = this.#jobs.get(name);
    if (job !== undefined) return job;
    this.#world.fail('safety', 'every job was added', `no producer has sent "${name}"`);
    throw new Error(`unknown job ${name}`);
  }

  /** The job is committed at this position. */
  stored(job: TrackedJob, { partition, offset }: JobPosition): void {
    job.position ??= { partition, offset };
    if (job.position.partition === partition && job.position.offset === offset) return;
    this.fail('a job is stored once', job, `it is also at ${partition}/${offset}`);
  }

  /** A worker has received a job. It must then call `holds`. */
  leased(job: TrackedJob, position: JobPosition, attempt: number, requestedMs: number): TrackedLease {
    const lease: TrackedLease = {
      job,
      attempt,
      requestedMs,
      receivedMs: this.#nowMs,
      receivedWallMs: this.#wallMs,
      heldUntilMs: 0,
      settlement: undefined,
      confirmedMs: never,
    };
    this.#note('leased', job, attempt);
    this.stored(job, position);
    this.#judgeAdmission(job);
    this.#judgeRerun(lease);
    job.leases.push(lease);
    return lease;
  }

  /** A request that was sent at `requestedMs` has granted or extended the lease. */
  holds(lease: TrackedLease, requestedMs: number, leaseMs: number): void {
    const { job } = lease;
    const isHeld = (each: TrackedLease): boolean => each.settlement === undefined && each.heldUntilMs > this.#nowMs;
    lease.heldUntilMs = Math.max(lease.heldUntilMs, requestedMs + leaseMs * (1 - 2 * this.#world.seed.clockDrift));
    if (!isHeld(lease)) return;
    const rival = this.#lineOf(job).find(({ leases }) => leases.some((other) => other !== lease && isHeld(other)));
    if (rival !== undefined) this.fail('a job or key has one worker at a time', job, `${rival.name} is still leased`);
  }

  /** A worker is about to send this report for the first time. */
  settles(lease: TrackedLease, outcome: Outcome, backoffMs: number): void {
    const { job } = lease;
    this.#note(outcome, job, lease.attempt);
    lease.settlement = { outcome, sentMs: this.#nowMs, dueWallMs: outcome === 'failed' ? this.#wallMs + backoffMs : 0 };
    if (outcome !== 'completed') return;
    job.completionSentMs = Math.min(job.completionSentMs, this.#nowMs);
    if (!job.isHandled)
      this.fail('no job is lost', job, 'it is reported as completed, although no handler has succeeded');
  }

  /** A response has accepted that report. */
  confirmed(lease: TrackedLease): void {
    const { job, settlement } = lease;
    this.#note('confirmed', job, lease.attempt);
    lease.confirmedMs = this.#nowMs;
    if (settlement?.outcome === 'completed')
      job.completionConfirmedMs = Math.min(job.completionConfirmedMs, this.#nowMs);
  }

  /** The operator has found the job dead, and is about to retry it. */
  died(job: TrackedJob, wallMs: number): void {
    this.#note('listed as dead', job, 0);
    job.diedWallMs = Math.min(job.diedWallMs, wallMs);
  }

  /** A replica of the partition now starts at this offset. */
  trimmed(partition: number, startOffset: number): void {
    const job = this.#unfinished().find(({ id, leases, position }) => {
      // Until a job with an ID has run, it may be the duplicate of one that is still waiting.
      return (
        position?.partition === partition && position.offset < startOffset && (id === undefined || leases.length > 0)
      );
    });
    if (job !== undefined) this.fail('no unfinished job is trimmed', job, `its log starts at ${startOffset}`);
  }

  /** Call this when the queue reports that it is empty. Dead jobs have been retried, so every job must be complete. */
  judgeDrained(): void {
    const [lost] = this.#unfinished();
    if (lost !== undefined) this.fail('no job is lost', lost, 'the queue is empty, and no worker has completed it');
    for (const line of this.#byKey.values()) {
      const started = line.filter(({ leases }) => leases.length > 0);
      for (const lease of started.flatMap(({ leases }) => leases)) {
        const holder = started.find((other) => other !== lease.job && this.#holdsKey(other, lease));
        if (holder === undefined) continue;
        const text = `it was leased at ${lease.receivedMs} ms, before ${holder.name} had ended`;
        this.fail('the jobs of a key run in order', lease.job, text);
      }
    }
    const isDuplicate = ({ position, leases }: TrackedJob): boolean => position !== undefined && leases.length === 0;
    this.#world.counts.add('jobs: duplicates dropped', [...this.#jobs.values()].filter(isDuplicate).length);
  }

  fail(rule: string, { name, position }: TrackedJob, text: string): void {
    if (this.#lost.size > 0) return;
    this.#world.fail('safety', rule, `job ${name} at ${position?.partition}/${position?.offset}: ${text}`);
  }

  #judgeAdmission(job: TrackedJob): void {
    if (job.isAborted) this.fail('no aborted job runs', job, 'its transaction was aborted');
    this.#judgeDue(job, job.sentWallMs + job.delayMs, 'no job runs before its delay has passed');
    if (job.id === undefined) return;
    const first = this.#byId.get(job.id) ?? job;
    this.#byId.set(job.id, first);
    if (first !== job) this.fail('no duplicate job runs', job, `${first.name} has run with the same ID`);
  }

  #judgeRerun({ job, attempt, requestedMs }: TrackedLease): void {
    if (job.completionConfirmedMs <= requestedMs) {
      this.fail('no job runs after its completion was confirmed', job, `that was at ${job.completionConfirmedMs} ms`);
    }
    // A retry resets the attempts, and a late duplicate of that request may cut any later backoff short.
    if (job.diedWallMs !== never) return;
    for (const { attempt: before, receivedMs, settlement, confirmedMs } of job.leases) {
      if (receivedMs <= requestedMs && attempt < before + (settlement?.outcome === 'released' ? 0 : 1)) {
        this.fail('every attempt is counted', job, `attempt ${attempt} follows attempt ${before}`);
      }
      if (confirmedMs > requestedMs) continue;
      this.#judgeDue(job, settlement?.dueWallMs ?? 0, 'no job runs before its backoff has passed');
      if (settlement?.outcome === 'rejected') this.fail('no dead job runs', job, 'it was rejected');
    }
  }

  #judgeDue(job: TrackedJob, dueWallMs: number, rule: string): void {
    const earlyMs = dueWallMs - this.#wallMs;
    if (earlyMs > this.#skewMs) this.fail(rule, job, `it is ${earlyMs} ms early`);
  }

  /** Whether `job` certainly had the key when another job of that key got this lease. */
  #holdsKey(job: TrackedJob, { job: other, requestedMs, receivedMs, receivedWallMs }: TrackedLease): boolean {
    if (job.completionSentMs <= receivedMs || job.diedWallMs <= receivedWallMs + this.#skewMs) return false;
    if (job.delayMs === 0 && (job.position as JobPosition).offset < (other.position as JobPosition).offset) return true;
    // Any other job claims its key by starting, unless it is released.
    return job.leases.some(({ settlement, ...lease }) => {
      return (
        lease.receivedMs <= requestedMs && !(settlement?.outcome === 'released' && settlement.sentMs <= receivedMs)
      );
    });
  }

  /** The committed jobs that no worker has reported as completed, apart from duplicates. */
  #unfinished(): TrackedJob[] {
    return [...this.#jobs.values()].filter((job) => {
      const original = (job.id === undefined ? undefined : this.#byId.get(job.id)) ?? job;
      return job.position !== undefined && original.completionSentMs === never;
    });
  }

  #lineOf(job: TrackedJob): readonly TrackedJob[] {
    return job.key === undefined ? [job] : (this.#byKey.get(job.key) ?? []);
  }

  get #nowMs(): number {
    return this.#world.scheduler.time.nowMs;
  }

  get #wallMs(): number {
    return this.#nowMs + this.#world.scheduler.time.suspendedMs;
  }

  /** The most by which two brokers' wall clocks can differ, including their rounding. */
  get #skewMs(): number {
    return 2 * this.#world.seed.clockDrift * this.#nowMs + 1;
  }

  #note(event: string, { name }: TrackedJob, attempt: number): void {
    this.#world.counts.add(`jobs: ${event}`);
    this.#world.trace.note(`job ${name} ${event}`, [attempt]);
  }
}
