/** Reads the options of `npm run bench`, which bench/README.md describes. An option that would have no effect is refused. */
import { tmpdir } from 'node:os';
import { parseArgs } from 'node:util';
import { resultsDirectory } from './destination.ts';
import { describeOrigin } from './machine.ts';
import { defaultLimits, type Suite, type SuiteOptions } from './suite.ts';
import { suites } from './suites.ts';

export interface Command {
  /** A suite's name, `all`, `plots` or `ci`. */
  readonly suite: string;
  readonly selected: readonly Suite[];
  /** `folder` is the directory in which the run creates its own. */
  readonly options: SuiteOptions;
}

const measuring = [...suites.map(({ name }) => name), 'all'];
const names = [...measuring, 'plots', 'ci'];

export const usage: string = `usage: npm run bench -- [--suite NAME] [--only CASE,...] [--publish | --out DIR] [--folder DIR]
                        [--quick] [--runs N] [--scale X] [--server-node-options=OPTIONS] [--update]
The suites are ${names.join(', ')}.
bench/README.md describes them and the options.`;

/** Returns undefined for `--help`, and throws for invalid options. */
export function readCommand(args: readonly string[]): Command | undefined {
  const { values: flags } = parseArgs({
    args,
    options: {
      help: { type: 'boolean', short: 'h', default: false },
      suite: { type: 'string', default: 'requests' },
      only: { type: 'string', default: '' },
      quick: { type: 'boolean', default: false },
      publish: { type: 'boolean', default: false },
      runs: { type: 'string' },
      scale: { type: 'string' },
      out: { type: 'string' },
      folder: { type: 'string', default: tmpdir() },
      'server-node-options': { type: 'string', default: '' },
      update: { type: 'boolean', default: false },
    },
  });
  if (flags.help) return undefined;
  const { suite, publish, folder, update, 'server-node-options': serverNodeOptions } = flags;
  if (!names.includes(suite)) throw new Error(`there is no suite "${suite}"`);
  const only = flags.only.split(',').filter((part) => part !== '');
  if (publish) requireSuite('--publish', suite, measuring);
  if (only.length > 0) requireSuite('--only', suite, measuring);
  if (update) requireSuite('--update', suite, ['ci']);
  const selected = suites.filter(({ name }) => suite === 'all' || suite === name);
  requireCases(only, selected);

  const scale = Number(flags.scale ?? (flags.quick ? 0.1 : 1));
  const runs = Number(flags.runs ?? (flags.quick ? 1 : defaultLimits.runs));
  const secondsMax = flags.runs !== undefined || flags.quick ? 0 : defaultLimits.secondsMax * scale;
  const { isModified } = describeOrigin();
  const out = resultsDirectory({ suite, publish, runs, scale, isModified, out: flags.out });
  return { suite, selected, options: { folder, runs, secondsMax, scale, out, only, update, serverNodeOptions } };
}

function requireSuite(flag: string, suite: string, expected: readonly string[]): void {
  if (!expected.includes(suite))
    throw new Error(`${flag} does not apply to "${suite}": expected ${expected.join(', ')}`);
}

function requireCases(only: readonly string[], selected: readonly Suite[]): void {
  const known = selected.flatMap(({ cases, extraCases = [] }) => [...cases, ...extraCases]).map(({ name }) => name);
  for (const name of only) {
    if (!known.includes(name)) throw new Error(`no case is named "${name}": expected ${known.join(', ')}`);
  }
}
