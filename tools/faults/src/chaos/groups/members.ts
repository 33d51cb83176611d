/** Starts, stops, kills and pauses the member processes. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as os from 'node:os';
import * as path from 'node:path';
import { fileURLToPath } from 'node:url';
import { DomainError } from '@fleetmq/shared';
import { hangMs } from '../../hang-limit.ts';
import type { Findings } from '../findings.ts';
import { type DiaryEvent, machineMs, readDiary } from './diary.ts';
import type { MemberPlan } from './member.ts';
import type { MemberLife, Span } from './tenures.ts';

export interface GroupMembersOptions {
  /** The endpoints, which are assigned to members round-robin. */
  readonly entrances: readonly MemberPlan['entrance'][];
  /** The directory for the members' event logs. */
  readonly folder: string;
  readonly isTransactional: boolean;
  readonly transactionTimeoutMs: number;
  readonly findings: Findings;
}

const program = fileURLToPath(new URL('./member.ts', import.meta.url));

export class RunningMember {
  readonly name: string;
  readonly diary: string;
  readonly process: ChildProcess;
  readonly pauses: Span[] = [];
  end: MemberLife['end'];
  /** Whether a fault is using this member. */
  isHeld = false;

  constructor(name: string, diary: string, child: ChildProcess) {
    this.name = name;
    this.diary = diary;
    this.process = child;
  }
}

export class GroupMembers implements AsyncDisposable {
  readonly #options: GroupMembersOptions;
  readonly #all: RunningMember[] = [];

  constructor(options: GroupMembersOptions) {
    this.#options = options;
  }

  get running(): readonly RunningMember[] {
    return this.#all.filter(({ end }) => end === undefined);
  }

  get names(): readonly string[] {
    return this.running.map(({ name }) => name);
  }

  start(): RunningMember {
    const { entrances, folder, isTransactional, transactionTimeoutMs, findings } = this.#options;
    const number = this.#all.length + 1;
    const name = `member-${number}`;
    const diary = path.join(folder, `${name}.jsonl`);
    const plan: MemberPlan = {
      entrance: entrances[number % entrances.length] as MemberPlan['entrance'],
      name,
      diary,
      isTransactional,
      transactionTimeoutMs,
    };
    const parameters = ['--disable-warning=ExperimentalWarning', program, JSON.stringify(plan)];
    const child = spawn(process.execPath, parameters, { stdio: ['pipe', 'ignore', 'pipe'] });
    // A starting member uses a core for a second or two. Lower its priority so that it does not starve the brokers.
    if (child.pid !== undefined) os.setPriority(child.pid, os.constants.priority.PRIORITY_BELOW_NORMAL);
    const member = new RunningMember(name, diary, child);
    let said = '';
    child.stderr?.on('data', (text: Buffer) => {
      said = (said + text.toString()).slice(-2_000);
    });
    child.once('exit', (code) => {
      if (member.end === undefined) findings.add(`${name} exited unexpectedly: ${said}`);
      else if (member.end.how === 'leave' && code !== 0) findings.add(`${name} did not leave cleanly: ${said}`);
      member.end ??= { how: 'kill', atMs: machineMs() };
    });
    this.#all.push(member);
    return member;
  }

  /** Stops the member gracefully and waits for it to exit. Throws TIMEOUT if it does not. */
  async leave(member: RunningMember): Promise<void> {
    await this.#end(member, 'leave', 'SIGTERM');
  }

  async leaveAll(): Promise<void> {
    await Promise.all(this.running.map((member) => this.leave(member)));
  }

  async kill(member: RunningMember): Promise<void> {
    await this.#end(member, 'kill', 'SIGKILL');
  }

  /** Returns a function that resumes the member. */
  pause(member: RunningMember): () => void {
    const fromMs = machineMs();
    member.process.kill('SIGSTOP');
    return () => {
      member.process.kill('SIGCONT');
      member.pauses.push({ fromMs, toMs: machineMs() });
    };
  }

  /** Returns the events of every member, including those that have exited. */
  lives(): readonly MemberLife[] {
    return this.#all.map(({ name, diary, pauses, end }): MemberLife => {
      const events: readonly DiaryEvent[] = readDiary(diary);
      return { name, events, pauses, end };
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.running.map((member) => this.kill(member)));
  }

  async #end(member: RunningMember, how: 'leave' | 'kill', signal: NodeJS.Signals): Promise<void> {
    const { process: child, name } = member;
    if (member.end !== undefined) return;
    member.end = { how, atMs: machineMs() };
    const ended = once(child, 'exit', { signal: AbortSignal.timeout(hangMs) });
    child.kill(signal);
    try {
      await ended;
    } catch {
      child.kill('SIGKILL');
      throw new DomainError('TIMEOUT', `${name} is still running ${hangMs} ms after ${signal}`);
    }
  }
}
