/**
 * Orders tests for a run that has no time for all of them. It alternates between the subjects that recent commits touched, so that
 * one large subject cannot take all the time, and gives every fourth turn to the other tests, whose order changes with the commit.
 */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { root } from './tools.ts';

const recentCommits = 50;
const touchedPerOther = 3;
/** Each of these takes about a quarter of an hour, so it would use up a short run and still not finish. */
const longest = /^test\/(install\/managers|shop\/(cluster|growth|memory))\./;

/** Each pattern matches the paths of a subject's sources, pages and tests. A path can have several subjects. */
export const subjects: Readonly<Record<string, RegExp>> = {
  backup: /backup|restore|\/stores?\//,
  brokers: /broker\/src\/[^/]+$|replica|shell\/(cluster|partitions)|chaos\/fleet/,
  console: /console/,
  contract: /^proto\/|contract\/|\/wire\//,
  controllers: /controller|raft|quorum|metadata|rebalance|reassignment|partition-limits/,
  'data path': /^packages\/(record|rpc)\/|produce|fetch|data-path|client\/isolation/,
  disks: /^packages\/log\/|disk|storage-guard|repair|corrupt|lost-files|\/host\b|broker\/src\/faults/,
  erasing: /eras(e|ing|ure)|removal/,
  groups: /group|consum|liveness|transaction|recreated-topic/,
  health: /conditions|health|monitoring|runbooks/,
  installs: /install(?!.*(nestjs|nextjs|outbox))|^scripts\/(package|prepare)|^apps\/cli\/bin\//,
  kafka: /kafka|\/import\//,
  nestjs: /nestjs/,
  'other languages':
    /languages|foreign|stubs\/|cli\/src\/.*proto\b|\/messages\/|examples\/(backlog|curl|go|java|python|workers)/,
  outbox: /\/outbox/,
  pages: /browser|end-users|nextjs|client\/src\/(history|live|rpc|web)|\/(feeds|keys|rooms)\/|examples\/chat/,
  'queries and loads': /query|\/load|streaming|guides\/data/,
  queues: /queue|job/,
  releases: /releases\/|upgrade|feature-level|metadata\/src\/features/,
  routing: /\/routing\/|rpc\/gateway|gateway-cuts/,
  schemas: /schema/,
  security: /secur|auth|certificate|scram|guides\/settings/,
  simulator: /simulator/,
  'starts and stops': /cli\/src\/(dev|server)|lifecycle|shell\/node|deploy|bad-start|shutdown|restart|servers|shop/,
  tables: /\/table/,
  'test kit': /testkit/,
  tiering: /tier/,
  tracing: /tracing|telemetry/,
};

export interface Changes {
  readonly commit: string;
  /** A path appears once for each commit that changed it. */
  readonly paths: readonly string[];
}

export function readRecentChanges(): Changes {
  const git = (...args: string[]): string => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim();
  const paths = git('log', `--max-count=${recentCommits}`, '--name-only', '--format=').split(/\n+/);
  return { commit: git('rev-parse', 'HEAD'), paths };
}

export function prioritize(files: readonly string[], { commit, paths }: Changes): string[] {
  const rankOf = (file: string): string => hash('sha256', commit + file);
  const rotated = files.toSorted((left, right) => rankOf(left).localeCompare(rankOf(right)));
  const touched = touchedTests(rotated, paths);
  const others = rotated.filter((file) => !touched.includes(file));
  const order: string[] = [];
  while (order.length < files.length) order.push(...touched.splice(0, touchedPerOther), ...others.splice(0, 1));
  return order.sort((left, right) => Number(longest.test(left)) - Number(longest.test(right)));
}

/** The tests that were changed come first. Each subject then gets turns in proportion to its changes. */
function touchedTests(files: readonly string[], paths: readonly string[]): string[] {
  const turns = Object.values(subjects).flatMap((pattern) => {
    const changes = paths.filter((path) => pattern.test(path)).length;
    if (changes === 0) return [];
    return files.filter((file) => pattern.test(file)).map((file, index) => ({ file, turn: (index + 1) / changes }));
  });
  turns.sort((left, right) => left.turn - right.turn);
  return [...new Set([...files.filter((file) => paths.includes(file)), ...turns.map(({ file }) => file)])];
}
