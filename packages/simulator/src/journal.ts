/**
 * Records the result of each seed or mutant in a long run as a line of JSON, so that hours of work survive the process. Every
 * line names its commit, so a run that is resumed after a code change says so in its report.
 */
import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync, truncateSync } from 'node:fs';
import type { Done, MutantDone, MutantTask, SeedDone, SeedTask, Task } from './tasks.ts';

export type JournalEntry<Result extends Done = Done> = Result & {
  /** The commit of the code that ran, from `currentCommit`. */
  readonly commit: string;
};

const lineStart = '{"commit":';

export class Journal {
  readonly #path: string;
  readonly #commit: string;
  /** The latest entry of each task. */
  readonly #entries = new Map<string, JournalEntry>();

  /** Creates the file, or reads it and drops a torn last line. Throws without changing it if it is not a journal. */
  constructor(path: string, commit: string) {
    this.#path = path;
    this.#commit = commit;
    const bytes = readFileSync(path, { flag: 'a+' });
    const lines = bytes.toString().split('\n');
    const torn = lines.pop() ?? '';
    for (const [index, line] of lines.entries()) {
      const entry = entryOf(line);
      if (entry === undefined) throw notAJournal(path, index + 1);
      this.#entries.set(keyOf(entry.task), entry);
    }
    if (!lineStart.startsWith(torn.slice(0, lineStart.length))) throw notAJournal(path, lines.length + 1);
    truncateSync(path, bytes.lastIndexOf('\n') + 1);
  }

  /** Returns the entry only if this exact task passed in an earlier run, so that failed tasks are retried. */
  passed(task: SeedTask): JournalEntry<SeedDone> | undefined;
  passed(task: MutantTask): JournalEntry<MutantDone> | undefined;
  passed(task: Task): JournalEntry | undefined {
    const entry = this.#entries.get(keyOf(task));
    return entry !== undefined && hasPassed(entry) ? entry : undefined;
  }

  append(done: Done): void {
    appendFileSync(this.#path, `${JSON.stringify({ commit: this.#commit, ...done })}\n`);
  }
}

/** The abbreviated commit of this checkout, with `-dirty` if files are modified, or `unknown` without Git. */
export function currentCommit(): string {
  try {
    const options = { cwd: import.meta.dirname, encoding: 'utf8', stdio: 'pipe' } as const;
    return execFileSync('git', ['describe', '--always', '--dirty', '--exclude=*'], options).trim();
  } catch {
    return 'unknown';
  }
}

function keyOf(task: Task): string {
  if (task.kind === 'mutant') return `${task.scenario} mutant ${task.name} ${task.from} ${task.seedsMax}`;
  return `${task.scenario} seed ${task.seed} ${task.twice} ${task.faultsMs}`;
}

function hasPassed(done: Done): boolean {
  if (done.task.kind === 'mutant') return (done as MutantDone).caught !== undefined;
  return (done as SeedDone).failure === undefined;
}

function entryOf(line: string): JournalEntry | undefined {
  try {
    const entry = JSON.parse(line) as JournalEntry;
    return ['seed', 'mutant'].includes(entry.task.kind) ? entry : undefined;
  } catch {
    return undefined;
  }
}

function notAJournal(path: string, line: number): Error {
  return new Error(`${path} is not a valid seed journal (line ${line}): choose another file`);
}
