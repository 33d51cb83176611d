/** Renders the page of alerts from Prometheus's rules, and from the comment above each rule. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert } from '@fleetmq/shared';
import { parseDocument, type YAMLMap, type YAMLSeq } from 'yaml';
import { root } from '../tools.ts';
import { code, page, table } from './markdown.ts';
import { markdownOf } from './plain-text.ts';

interface Rule {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels: { readonly severity: string };
  readonly annotations: { readonly runbook_url?: string };
  readonly comment: string;
}

const source = 'deploy/prometheus/alerts.yml';

const introduction = `This page lists the [alert rules](../../${source}) for Prometheus, and
[Monitoring](../operating/monitoring.md#prometheus-and-grafana) shows how to load them. An alert fires once its cause has lasted for the time under *After*.`;

export function alertsPage(): string {
  const rules = readRules();
  const isOnCondition = ({ expr }: Rule): boolean => expr.includes('fleetmq_conditions');
  const onConditions = rules.filter(isOnCondition);
  const others = rules.filter((rule) => !isOnCondition(rule));
  return page('Alerts', source, [
    introduction,
    '## Alerts on conditions',
    table(['Alert', '[Condition](conditions.md)', 'After', 'Severity'], onConditions.map(rowOf)),
    '## Other alerts',
    'These depend on scrapes, or on thresholds that you may want to change.',
    table(['Alert', 'Cause', 'After', 'Severity'], others.map(rowOf)),
  ]);
}

function rowOf(rule: Rule): string[] {
  const codes = /fleetmq_conditions\{code=~?"([^"]+)"/.exec(rule.expr)?.[1]?.split('|');
  const runbook = /runbooks\.html#(.*)/.exec(rule.annotations.runbook_url ?? '')?.[1];
  assert(codes !== undefined || rule.comment !== '', `${rule.alert} names a condition or has a comment`);
  const sentences = [
    codes && `${codes.map(code).join(' or ')}.`,
    markdownOf(rule.comment),
    runbook && `See the [runbook](../operating/runbooks.md#${runbook}).`,
  ];
  const after = rule.for?.replace(/m$/, ' min') ?? 'At once';
  return [code(rule.alert), sentences.filter(Boolean).join(' '), after, rule.labels.severity];
}

function readRules(): Rule[] {
  const document = parseDocument(readFileSync(join(root, source), 'utf8'));
  const groups = document.get('groups') as YAMLSeq<YAMLMap>;
  return groups.items.flatMap((group) => {
    const rules = group.get('rules') as YAMLSeq<YAMLMap>;
    return rules.items.map((rule, index) => {
      // The parser attaches the first rule's comment to the list.
      const comment = (index === 0 ? rules : rule).commentBefore ?? '';
      return { ...rule.toJS(document), comment: comment.trim() };
    });
  });
}
