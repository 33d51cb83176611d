/** Checks a new version of a schema, and compares it with the versions before it. */
import { isDeepStrictEqual } from 'node:util';
import { compareJsonSchemas } from '../compatibility/json-schema.ts';
import { compareProtobuf } from '../compatibility/protobuf.ts';
import type { SchemaDefinition, SchemaFinding } from '../definition.ts';
import { loadMessageType, pruneProtobuf } from '../descriptors.ts';
import type { Review, ReviewJob } from '../jobs.ts';
import { parseJsonSchema } from '../json-document.ts';
import { compileValidator } from './value-validator.ts';

const findingsMax = 100;

export function review({ candidate, earlier }: ReviewJob): Review {
  const definition = candidate.format === 'protobuf' ? pruneProtobuf(candidate) : candidate;
  compileValidator(definition);
  if (earlier[0] !== undefined && isSame(earlier[0], definition))
    return { definition, isUnchanged: true, findings: [] };
  const findings = new Map<string, Review['findings'][number]>();
  for (const before of earlier) {
    for (const finding of compare(before, definition)) {
      if (!findings.has(finding.message)) findings.set(finding.message, { ...finding, version: before.version });
    }
  }
  return { definition, isUnchanged: false, findings: [...findings.values()].slice(0, findingsMax) };
}

/** The layout of a JSON document and the order of its keys make no difference. */
function isSame(before: SchemaDefinition, after: SchemaDefinition): boolean {
  if (before.format !== after.format || before.message !== after.message) return false;
  if (after.format === 'protobuf') return Buffer.compare(before.content, after.content) === 0;
  return isDeepStrictEqual(parseJsonSchema(before.content), parseJsonSchema(after.content));
}

function compare(before: SchemaDefinition, after: SchemaDefinition): readonly SchemaFinding[] {
  if (before.format !== after.format) {
    return [
      {
        kind: 'breaking',
        field: '',
        rule: 'FORMAT',
        message: `the format changed from ${before.format} to ${after.format}`,
      },
    ];
  }
  if (after.format === 'protobuf') return compareProtobuf(loadMessageType(before), loadMessageType(after));
  return compareJsonSchemas(parseJsonSchema(before.content), parseJsonSchema(after.content));
}
