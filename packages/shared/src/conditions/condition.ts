/** A condition is one thing that is wrong now. Servers decide what is one, and the tools only display them. */

import { boundText } from '../errors/errors.ts';
import { countOf } from '../text/count-of.ts';
import { type ConditionCode, conditionCatalogue, type Impairs, type Severity } from './catalogue.ts';
import { nameSubject } from './remedy.ts';

/** A type and a name. It decides who may see a condition. */
export type Subject =
  'cluster' | `${'controller' | 'broker' | 'gateway' | 'topic' | 'queue' | 'group' | 'transaction'} ${string}`;

/** What a part of a node reports. The catalogue supplies the rest of the condition. */
export interface Finding {
  readonly code: ConditionCode;
  /** Names its subject, so that it can be shown alone. It should not change with every reading. */
  readonly message: string;
  /** Default: the node. */
  readonly subject?: Subject | undefined;
  readonly setting?: string | undefined;
  readonly remedy?: string | undefined;
  /** Replaces the catalogue's heading. */
  readonly runbook?: string | undefined;
  /** Replaces the catalogue's value, for a code that covers both mild and severe states. */
  readonly impairs?: Impairs | undefined;
  /** Distinguishes findings with the same code, subject and setting. */
  readonly key?: string | undefined;
  /** How long the state has lasted, if that is known. Default: since the node first saw the finding. */
  readonly ageMs?: number | undefined;
}

export interface Condition {
  readonly code: string;
  readonly severity: Severity;
  readonly subject: string;
  /** The node that reports it. */
  readonly source: string;
  readonly startTimeMs: number;
  readonly message: string;
  readonly remedy: string;
  readonly runbook: string;
  /** Empty unless a setting's limit is the cause. */
  readonly setting: string;
  readonly unhealthy: boolean;
}

export const shortageRunbook = 'the-host-runs-out-of-a-resource';

export function conditionOf(finding: Finding, source: Subject, startTimeMs: number): Condition {
  const { code, message, subject = source, setting = '' } = finding;
  const { severity, isUnhealthy = false, remedy, runbook } = conditionCatalogue[code];
  return {
    code,
    severity,
    subject,
    source,
    startTimeMs: Math.floor(startTimeMs),
    message: boundText(message),
    remedy: nameSubject(finding.remedy ?? (setting === '' ? remedy : `${remedy}, or raise ${setting}`), subject),
    runbook: `docs/operating/runbooks.md#${finding.runbook ?? runbook}`,
    setting,
    unhealthy: isUnhealthy || severity === 'error',
  };
}

/** Why a node, or one of its replicas, cannot be counted on. */
export interface Impairment {
  readonly extent: Exclude<Impairs, 'nothing'>;
  readonly message: string;
}

/** Returns the widest impairment that a node's findings show of that node itself. */
export function impairmentOf(node: Subject, findings: readonly Finding[]): Impairment | undefined {
  const own = findings.filter(
    ({ subject = node }) => subject === node || !/^(controller|broker|gateway) /.test(subject),
  );
  for (const extent of ['node', 'replica'] as const) {
    const cause = own.find(({ code, impairs = conditionCatalogue[code].impairs }) => impairs === extent);
    if (cause !== undefined) return { extent, message: boundText(cause.message) };
  }
  return undefined;
}

/** Sorts errors first, and otherwise in the order of the catalogue. Codes of a later release come last. */
export function sortConditions<Each extends { readonly code: string }>(
  conditions: readonly Each[],
  isError: (condition: Each) => boolean,
): Each[] {
  const ranks = new Map(Object.keys(conditionCatalogue).map((code, index) => [code, index]));
  const rankOf = (each: Each): number => (ranks.get(each.code) ?? ranks.size) + (isError(each) ? 0 : ranks.size + 1);
  return [...conditions].sort((left, right) => rankOf(left) - rankOf(right));
}

/** Stands for the conditions of `count` subjects of one type, such as `topic`, that the caller may not describe. */
export function hiddenFinding<Code extends string>(
  code: Code,
  type: string,
  count: number,
): { readonly code: Code; readonly subject: 'cluster'; readonly message: string; readonly remedy: string } {
  return {
    code,
    subject: 'cluster',
    message: `${code} affects ${countOf(count, type)} that you may not describe`,
    remedy: `run "fleetmq cluster health" as a user who may describe every ${type}`,
  };
}

/** A code of a later release counts unless its subject shows that it concerns an application. */
export function concernsNodes(condition: Pick<Condition, 'code' | 'subject'> & { readonly runbook?: string }): boolean {
  const { code, subject, runbook = '' } = condition;
  // A host's shortage shares its code with the limits that applications reach, and only its runbook differs.
  if (runbook.endsWith(`#${shortageRunbook}`)) return true;
  if (!Object.hasOwn(conditionCatalogue, code)) return !/^(queue|group|transaction) /.test(subject);
  return conditionCatalogue[code as ConditionCode].concerns === 'nodes';
}

/** A subject as part of a sentence. */
function nameOf(subject: Subject): string {
  return subject === 'cluster' ? 'the cluster' : subject;
}

export const warningShare = 0.8;

/** Returns NEAR_CAPACITY from 80% on. `what` is a plural noun, such as "open subscriptions". */
export function nearCapacity(
  owner: Subject,
  { used, max, what, setting }: { used: number; max: number; what: string; setting: string },
): Finding[] {
  if (used === 0 || used < max * warningShare) return [];
  const message = `${nameOf(owner)} uses at least 80% of its ${max} ${what} (see ${setting})`;
  return [{ code: 'NEAR_CAPACITY', subject: owner, setting, key: what, message }];
}
