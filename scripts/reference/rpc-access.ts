/** Describes who may make a call, from the rule that the gate enforces. The page of RPCs defines the terms. */
import { create, type DescMethod } from '@bufbuild/protobuf';
import { type Permission, type Rule, rules } from '@fleetmq/security/gate';

// The descriptors that have comments are other objects than those of gen/, so a method is found by its name.
const rulesByName = new Map([...rules].map(([method, rule]) => [String(method), rule]));

/** What a client needs. Empty if no client may make the call. */
export function permissionOf(method: DescMethod): string {
  const rule = rulesByName.get(String(method));
  if (rule?.clients === undefined) return '';
  const parts = [requirementOf(method, rule)];
  if (rule.each?.length) parts.push(`per entry: ${listOf(rule.each)}`);
  if (rule.filters?.length) parts.push(`filtered by: ${listOf(rule.filters)}`);
  return parts.join('; ');
}

/** The roles that may make the call on their own behalf. Empty if there are none. */
export function nodesOf(method: DescMethod): string {
  const rule = rulesByName.get(String(method));
  const roles = rule?.nodes?.join(', ') ?? '';
  return rule?.sender === undefined ? roles : `${roles} (own ID)`;
}

function requirementOf(method: DescMethod, { clients, needs }: Rule): string {
  if (needs === undefined) return clients === 'anyone' ? 'nothing' : 'credentials';
  const texts = needs.map(([operation, type, names]) => {
    // For an empty request, a rule returns an empty list if the resource is optional, and otherwise one name.
    const isOptional = Array.isArray(names?.(create(method.input), 'user'));
    return `${operation} ${type}${isOptional ? ' (if named)' : ''}`;
  });
  return texts.join(', ');
}

function listOf(permissions: readonly Permission[]): string {
  return permissions.map((permission) => permission.join(' ')).join(', ');
}
