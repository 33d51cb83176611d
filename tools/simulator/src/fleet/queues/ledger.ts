/**
 * Judges a queue by the order of its clients' requests and responses, without looking into the coordinator.
 *
 * A request may take effect at any time after it was sent, and a response may be lost or arrive long after its lease
 * has expired. A rule therefore excuses whatever a request that was merely sent would explain, and holds a lease
 * against the queue only if its request was sent after the response that forbids it had arrived. A completion
 * is valid after its lease has expired, until the job is leased again.
 */
import { type JobPosition, queueLeaderLeaseMs } from '@fleetmq/coordinator';
import type { FleetWorld } from '../world.ts';

/** One record that a producer sends. Its value begins with its name and a space. */
export interface JobSpec {
  readonly name: string;
  readonly key: string | undefined;
  readonly id: string | undefined;
  readonly delayMs: number;
  readonly isAborted: boolean;
  /** Its delay is longer than the run, so it waits for the operator. */
  readonly isParked?: boolean;
  /** It crashes its workers until it is a suspect. */
  readonly isPoison?: boolean;
  readonly own?: { readonly attempts: number; readonly backoff: number };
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
  isCancelSent: boolean;
  /** Whether the operator has asked to end its delay. */
  isWoken: boolean;
  /** When `cancel` returned. The job had ended by then, whether that was true or false. */
  cancelConfirmedMs: number;
  /** When it first died. The operator lists each dead job before retrying it, so no first death is missed. */
  diedWallMs: number;
}

interface Grant {
  readonly attempt: number;
  readonly run: number;
  readonly expiredLeases: number;
  /** When the request that returned this lease was sent. */
  readonly requestedMs: number;
  /** When the first try of that request was sent, which may be the one that leased the job. */
  readonly firstTryWallMs: number;
}

export interface TrackedLease extends Grant {
  readonly job: TrackedJob;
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
  readonly result: string;
}

export type Outcome = 'completed' | 'failed' | 'postponed' | 'rejected' | 'released';

const never = Number.POSITIVE_INFINITY;

export class JobLedger {
  /** In the order in which they were received. */
  readonly leases: TrackedLease[] = [];
  readonly #world: FleetWorld;
  readonly #lost: ReadonlySet<string>;
  readonly #runningLimit: number | undefined;
  readonly #jobs = new Map<string, TrackedJob>();
  readonly #byKey = new Map<string, TrackedJob[]>();
  /** For each ID, the one job that has run. */
  readonly #byId = new Map<string, TrackedJob>();

  /** Nothing is judged once `lost` has a partition. */
  constructor(world: FleetWorld, lost: ReadonlySet<string>, runningLimit: number | undefined) {
    this.#runningLimit = runningLimit;
    this.#world = world;
    this.#lost = lost;
  }

  sends(spec: JobSpec): TrackedJob {
    const times = {
      completionSentMs: never,
      completionConfirmedMs: never,
      cancelConfirmedMs: never,
      diedWallMs: never,
    };
    const job: TrackedJob = {
      ...spec,
      ...times,
      sentWallMs: this.wallMs,
      position: undefined,
      isHandled: false,
      isCancelSent: false,
      isWoken: false,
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
  leased(job: TrackedJob, position: JobPosition, grant: Grant): TrackedLease {
    const lease: TrackedLease = {
      job,
      ...grant,
      receivedMs: this.#nowMs,
      receivedWallMs: this.wallMs,
      heldUntilMs: 0,
      settlement: undefined,
      confirmedMs: never,
    };
    this.#note('leased', job, grant.attempt);
    this.stored(job, position);
    this.#judgeAdmission(job);
    this.#judgeRerun(lease);
    if (grant.attempt > grant.expiredLeases + 1) this.#judgeFailed(job, `this is attempt ${grant.attempt}`);
    if (grant.attempt - grant.expiredLeases > (job.own?.attempts ?? never))
      this.fail('a job has its own attempts', job, `this is attempt ${grant.attempt}`);
    job.leases.push(lease);
    this.leases.push(lease);
    return lease;
  }

  /** A request that was sent at `requestedMs` has granted or extended the lease. */
  holds(lease: TrackedLease, requestedMs: number, leaseMs: number): void {
    const { job } = lease;
    const isHeld = (each: TrackedLease): boolean => each.settlement === undefined && each.heldUntilMs > this.#nowMs;
    if (job.cancelConfirmedMs + queueLeaderLeaseMs <= requestedMs)
      this.fail("a cancelled job's lease is not extended", job, `it was cancelled at ${job.cancelConfirmedMs} ms`);
    lease.heldUntilMs = Math.max(lease.heldUntilMs, requestedMs + leaseMs * (1 - 2 * this.#world.seed.clockDrift));
    if (!isHeld(lease)) return;
    const rival = this.#lineOf(job).find(({ leases }) => leases.some((other) => other !== lease && isHeld(other)));
    if (rival !== undefined) this.fail('a job or key has one worker at a time', job, `${rival.name} is still leased`);
    if (this.#runningLimit !== undefined && this.leases.filter(isHeld).length > this.#runningLimit)
      this.fail('the running limit holds', job, `${this.#runningLimit} other jobs are still leased`);
  }

  /** A worker is about to send this report for the first time. */
  settles(lease: TrackedLease, outcome: Outcome, backoffMs: number, result: string): void {
    const { job } = lease;
    this.#note(outcome, job, lease.attempt);
    const dueWallMs = outcome === 'failed' || outcome === 'postponed' ? this.wallMs + backoffMs : 0;
    lease.settlement = { outcome, sentMs: this.#nowMs, dueWallMs, result };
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

  cancels(job: TrackedJob): void {
    job.isCancelSent = true;
  }

  cancelled(job: TrackedJob): void {
    this.#note('cancelled', job, 0);
    job.cancelConfirmedMs = Math.min(job.cancelConfirmedMs, this.#nowMs);
  }

  /** Returns what was reported for the job, or for its original, under a lease that may have been the last. */
  possibleResults(job: TrackedJob): string[] {
    const { leases } = this.#originalOf(job);
    // A replayed request can lease the job again, and so make an old report valid.
    const lastMs = this.#world.seed.doubledRate > 0 ? 0 : Math.max(...leases.map((each) => each.firstTryWallMs));
    return leases.flatMap(({ settlement, receivedWallMs }) =>
      settlement?.outcome === 'completed' && receivedWallMs >= lastMs ? settlement.result : [],
    );
  }

  /** The operator has found the job dead, and may retry it. */
  died(job: TrackedJob, wallMs: number, { attempt, expiredLeases }: Pick<Grant, 'attempt' | 'expiredLeases'>): void {
    this.#note('listed as dead', job, 0);
    if (expiredLeases === 0) this.#judgeFailed(job, 'it is dead');
    if (attempt < (job.own?.attempts ?? 0) && !job.leases.some(({ settlement }) => settlement?.outcome === 'rejected'))
      this.fail('a job has its own attempts', job, `it is dead after attempt ${attempt}`);
    job.diedWallMs = Math.min(job.diedWallMs, wallMs);
  }

  /** A replica of the partition now starts at this offset. */
  trimmed(partition: number, startOffset: number): void {
    const [job] = this.needed(partition, startOffset);
    if (job !== undefined) this.fail('no unfinished job is trimmed', job, `its log starts at ${startOffset}`);
  }

  /** The jobs below this offset whose records must still exist. */
  needed(partition: number, endOffset: number): TrackedJob[] {
    // Until a job with an ID has run, it may be the duplicate of one that is still waiting.
    return this.#unfinished().filter(
      ({ id, leases, position }) =>
        position?.partition === partition && position.offset < endOffset && (id === undefined || leases.length > 0),
    );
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
    const isDuplicate = (job: TrackedJob): boolean => job.position !== undefined && this.#originalOf(job) !== job;
    this.#world.counts.add('jobs: duplicates dropped', [...this.#jobs.values()].filter(isDuplicate).length);
  }

  fail(rule: string, { name, position }: TrackedJob, text: string): void {
    this.failRule(rule, `job ${name} at ${position?.partition}/${position?.offset}: ${text}`);
  }

  failRule(rule: string, text: string): void {
    if (this.#lost.size === 0) this.#world.fail('safety', rule, text);
  }

  #judgeFailed(job: TrackedJob, evidence: string): void {
    if (job.leases.some(({ settlement }) => settlement?.outcome === 'failed' || settlement?.outcome === 'rejected'))
      return;
    this.fail('only failures and expired leases use attempts', job, evidence);
  }

  #judgeAdmission(job: TrackedJob): void {
    if (job.isAborted) this.fail('no aborted job runs', job, 'its transaction was aborted');
    if (!job.isWoken) this.#judgeDue(job, job.sentWallMs + job.delayMs, 'no job runs before its delay has passed');
    if (job.id === undefined) return;
    const first = this.#byId.get(job.id) ?? job;
    this.#byId.set(job.id, first);
    if (first !== job) this.fail('no duplicate job runs', job, `${first.name} has run with the same ID`);
  }

  #judgeRerun({ job, attempt, run, requestedMs }: TrackedLease): void {
    if (job.completionConfirmedMs <= requestedMs) {
      this.fail('no job runs after its completion was confirmed', job, `that was at ${job.completionConfirmedMs} ms`);
    }
    if (job.cancelConfirmedMs <= requestedMs)
      this.fail('no cancelled job starts', job, `it was cancelled at ${job.cancelConfirmedMs} ms`);
    const earlier = job.leases.find((each) => each.receivedMs <= requestedMs && each.run >= run);
    if (earlier !== undefined) this.fail('a later run has a greater number', job, `run ${run} follows ${earlier.run}`);
    // A retry resets the attempts, and a late duplicate of that request may cut any later backoff short.
    if (job.diedWallMs !== never || job.isWoken) return;
    for (const { attempt: before, receivedMs, settlement, confirmedMs } of job.leases) {
      const isFree = settlement?.outcome === 'released' || settlement?.outcome === 'postponed';
      if (receivedMs <= requestedMs && attempt < before + (isFree ? 0 : 1)) {
        this.fail('every attempt is counted', job, `attempt ${attempt} follows attempt ${before}`);
      }
      if (confirmedMs > requestedMs) continue;
      this.#judgeDue(job, settlement?.dueWallMs ?? 0, 'no job runs before its backoff has passed');
      if (settlement?.outcome === 'rejected') this.fail('no dead job runs', job, 'it was rejected');
    }
  }

  #judgeDue(job: TrackedJob, dueWallMs: number, rule: string): void {
    const earlyMs = dueWallMs - this.wallMs;
    if (earlyMs > this.skewMs) this.fail(rule, job, `it is ${earlyMs} ms early`);
  }

  /** Whether `job` certainly had the key when another job of that key got this lease. */
  #holdsKey(job: TrackedJob, { job: other, requestedMs, receivedMs, receivedWallMs }: TrackedLease): boolean {
    // A cancelled job may have been dead without being listed. `holds` still checks its leases.
    if (job.isCancelSent) return false;
    if (job.completionSentMs <= receivedMs || job.diedWallMs <= receivedWallMs + this.skewMs) return false;
    if (job.delayMs === 0 && (job.position as JobPosition).offset < (other.position as JobPosition).offset) return true;
    // Any other job claims its key by starting, unless it is released.
    return job.leases.some(({ settlement, ...lease }) => {
      return (
        lease.receivedMs <= requestedMs && !(settlement?.outcome === 'released' && settlement.sentMs <= receivedMs)
      );
    });
  }

  /** The committed jobs that no worker has reported as completed, apart from duplicates and cancelled jobs. */
  #unfinished(): TrackedJob[] {
    return [...this.#jobs.values()].filter((job) => {
      return job.position !== undefined && !job.isCancelSent && this.#originalOf(job).completionSentMs === never;
    });
  }

  #originalOf(job: TrackedJob): TrackedJob {
    return (job.id === undefined ? undefined : this.#byId.get(job.id)) ?? job;
  }

  #lineOf(job: TrackedJob): readonly TrackedJob[] {
    return job.key === undefined ? [job] : (this.#byKey.get(job.key) ?? []);
  }

  get #nowMs(): number {
    return this.#world.scheduler.time.nowMs;
  }

  get wallMs(): number {
    return this.#nowMs + this.#world.scheduler.time.suspendedMs;
  }

  /** The most by which two brokers' wall clocks can differ, including their rounding. */
  get skewMs(): number {
    return 2 * this.#world.seed.clockDrift * this.#nowMs + 1;
  }

  #note(event: string, { name }: TrackedJob, attempt: number): void {
    this.#world.counts.add(`jobs: ${event}`);
    this.#world.trace.note(`job ${name} ${event}`, [attempt]);
  }
}
