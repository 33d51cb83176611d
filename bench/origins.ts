/** Describes where the figures of a table come from, and how far their intervals can be trusted. */
import { formatCount, formatNumber } from './page.ts';
import { type CaseReport, samplesOf } from './results.ts';
import { median, rangeConfidence, samplesMin } from './statistics.ts';

/** `reports` are those of one suite, by case. Cases are named only if they differ in their commit, machine or Node. */
export function formatOrigins(reports: ReadonlyMap<string, CaseReport>): string {
  const groups = Map.groupBy(reports, ([, { commit, machine, node }]) => `${commit} ${machine} ${node}`);
  const lines = [...groups.values()].map((group) => {
    const [, { commit, at, machine, node }] = group[0] as [string, CaseReport];
    const subject = groups.size === 1 ? 'Measured' : `${nameCases(group.map(([name]) => name))} measured`;
    const syncMs = formatNumber(median(group.map(([, report]) => report.syncMs)));
    const origin = `at commit \`${commit}\` on ${at.slice(0, 10)}, with Node ${node} (${machine})`;
    return `${subject} ${origin}. A synced write of 1 KiB took ${syncMs} ms.`;
  });
  const fewest = Math.min(...countRounds([...reports.values()]));
  if (fewest < samplesMin) {
    const percent = formatCount(100 * rangeConfidence(fewest));
    lines.push(
      `Where there were only ${fewest} rounds, an interval is their range, whose confidence is ${percent}% instead of 95%.`,
    );
  }
  return lines.join('\n');
}

function nameCases(names: readonly string[]): string {
  const list = new Intl.ListFormat('en-GB').format(names.map((name) => `\`${name}\``));
  return names.length === 1 ? `The case ${list} was` : `The cases ${list} were`;
}

/** The short form, for a chart. */
export function describeOrigins(reports: readonly CaseReport[]): string {
  const commits = new Set(reports.map(({ commit }) => commit));
  const machines = new Set(reports.map(({ machine }) => machine));
  return `Commit ${[...commits].join(' and ')}, ${[...machines].join(' and ')}`;
}

/** Returns the number of rounds of each row. */
export function countRounds(reports: readonly CaseReport[]): number[] {
  return reports.flatMap(samplesOf).map((samples) => samples.length);
}
