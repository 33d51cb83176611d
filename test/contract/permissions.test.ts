/** The rule table covers the contract, and docs/reference/rpcs.md describes it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create, type DescMethod } from '@bufbuild/protobuf';
import { type Permission, type Rule, rules } from '@fleetmq/security/gate';
import { namesIn, readPage, tableRows } from '../docs/testing/markdown.ts';
import { methods } from './testing/contract.ts';

const listOf = (permissions: readonly Permission[]) => permissions.map((each) => each.join(' ')).join(', ');

function requirementOf(method: DescMethod, { clients, needs }: Rule): string {
  if (needs === undefined) return { anyone: 'nothing', authenticated: 'credentials', none: '' }[clients ?? 'none'];
  const texts = needs.map(([operation, type, names]) => {
    const isOptional = Array.isArray(names?.(create(method.input), 'alice'));
    return `${operation} ${type}${isOptional ? ' (if named)' : ''}`;
  });
  return texts.join(', ');
}

function cellsOf(method: DescMethod, rule: Rule): string[] {
  const nodes = `${rule.nodes?.join(', ') ?? ''}${rule.sender === undefined ? '' : ' (own ID)'}`;
  if (rule.clients === undefined) return [nodes];
  const parts = [requirementOf(method, rule)];
  if (rule.each?.length) parts.push(`per entry: ${listOf(rule.each)}`);
  if (rule.filters?.length) parts.push(`filtered by: ${listOf(rule.filters)}`);
  return [parts.join('; '), nodes];
}

test('every method of every service has a rule that lets someone call it', () => {
  for (const method of methods) assert.ok(rules.get(method)?.clients ?? rules.get(method)?.nodes, method.name);
});

test('the reference page has the rule of every method', () => {
  const documented: Record<string, string[]> = {};
  for (const section of readPage('docs/reference/rpcs.md').split('\n## ')) {
    const [service] = section.split('\n');
    for (const [calls, , , ...cells] of tableRows(section, 'Call')) {
      for (const name of namesIn(calls)) {
        const call = `${service}.${name}`;
        assert.ok(!(call in documented), `${call} has two rows`);
        documented[call] = cells;
      }
    }
  }
  const actual = methods.map((each) => [`${each.parent.typeName}.${each.name}`, cellsOf(each, rules.get(each))]);
  assert.deepEqual(documented, Object.fromEntries(actual));
});
