/**
 * Checks the metadata versions in responses. An operation that starts after a response with some version must see at
 * least that version. A process therefore never sees the version decrease, and a read covers every write acknowledged
 * before it began.
 */
import type { Operation } from './history.ts';

/** The maximum number of findings to report. */
const findingsMax = 10;

/** Returns a description of each violation. Responses without a version are ignored. */
export function checkVersions(operations: readonly Operation[]): readonly string[] {
  const findings: string[] = [];
  const answers = operations.flatMap((operation) => {
    const version = versionOf(operation);
    return version === undefined ? [] : [{ operation, version }];
  });
  const byCall = answers.toSorted((left, right) => left.operation.invokedMs - right.operation.invokedMs);
  const byAnswer = answers.toSorted((left, right) => left.operation.returnedMs - right.operation.returnedMs);
  let newest: (typeof answers)[number] | undefined;
  let next = 0;
  for (const { operation, version } of byCall) {
    for (let each = byAnswer[next]; each !== undefined; each = byAnswer[++next]) {
      if (each.operation.returnedMs >= operation.invokedMs) break;
      if (newest === undefined || each.version > newest.version) newest = each;
    }
    if (newest === undefined || version >= newest.version) continue;
    const earlier = `${newest.operation.kind} of process ${newest.operation.process}`;
    findings.push(
      `${operation.kind} of process ${operation.process}, called at ` +
        `${operation.invokedMs.toFixed(1)}, saw version ${version}; ${earlier} had returned ` +
        `version ${newest.version} at ${newest.operation.returnedMs.toFixed(1)}`,
    );
    if (findings.length === findingsMax) break;
  }
  return findings;
}

function versionOf({ output }: Operation): number | undefined {
  if (typeof output !== 'object' || output === null || !('version' in output)) return undefined;
  return typeof output.version === 'number' ? output.version : undefined;
}
