/**
 * `npm run check:history -- FILE [-o json] [--findings N] [--lag-max-ms N]` checks a saved record history
 * (docs/internals/simulation.md). `--findings` is how many of each anomaly to show, and `--lag-max-ms` is how far a
 * poll may lag after healing. The exit code is 0 for a pass, 1 for a finding, and 2 for an invalid flag or a file that
 * is not a record history.
 */
import { parseArgs } from 'node:util';
import { checkRecords } from './check-records.ts';
import { readRecordFile } from './record-file.ts';
import { formatReport } from './report.ts';

try {
  process.exitCode = main();
} catch (error) {
  process.stderr.write(`check:history: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 2;
}

function main(): number {
  const { values, positionals } = parseArgs({
    options: {
      output: { type: 'string', short: 'o', default: 'table' },
      findings: { type: 'string', default: '8' },
      'lag-max-ms': { type: 'string', default: 'Infinity' },
    },
    allowPositionals: true,
  });
  const [file, ...others] = positionals;
  if (file === undefined || others.length > 0) throw new Error('expected one file');
  if (values.output !== 'table' && values.output !== 'json') {
    throw new Error(`-o is ${values.output}, expected table or json`);
  }
  const findingsMax = toNumber('findings', values.findings);
  const lagMaxMs = toNumber('lag-max-ms', values['lag-max-ms']);
  const report = checkRecords(readRecordFile(file), { findingsMax, lagMaxMs });
  const lines = values.output === 'json' ? [JSON.stringify(report, null, 2)] : formatReport(report);
  for (const line of lines) process.stdout.write(`${line}\n`);
  return report.isGood ? 0 : 1;
}

function toNumber(flag: string, text: string): number {
  const number = Number(text);
  if (!(number >= 0)) throw new Error(`--${flag} is ${text}, expected a number`);
  return number;
}
