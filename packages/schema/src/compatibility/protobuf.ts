/**
 * Decides whether a new version of a protobuf message breaks an earlier one. It applies Buf's WIRE_JSON rules to the
 * messages and enums that both versions reach, paired by full name. An Any reaches all of the user's messages. Other types,
 * services and files do not affect a topic.
 *
 * Source: `buf config ls-breaking-rules`. The test compares the findings with those of `buf breaking`.
 */
import type { DescEnum, DescField, DescMessage } from '@bufbuild/protobuf';
import { nestedTypes } from '@bufbuild/protobuf/reflect';
import { Edition, FeatureSet_JsonFormat, FieldDescriptorProto_Label } from '@bufbuild/protobuf/wkt';
import type { SchemaFinding } from '../definition.ts';
import { type MessageType, payloadFiles } from '../descriptors.ts';
import { fieldChanges } from './protobuf-fields.ts';

type DescType = DescMessage | DescEnum;

export function compareProtobuf(oldType: MessageType, newType: MessageType): SchemaFinding[] {
  const [before, after] = [oldType.desc, newType.desc];
  if (before.typeName !== after.typeName) {
    const rule =
      before.name === after.name && !before.parent && !after.parent ? 'FILE_SAME_PACKAGE' : 'MESSAGE_NO_DELETE';
    const change = `was replaced by ${after.typeName}; keep the name, or use a new topic for the new message`;
    return [finding(rule, before.typeName, change)];
  }
  const current = reachedTypes(newType);
  return [...reachedTypes(oldType).values()].flatMap((old) => {
    const now = current.get(old.typeName);
    // The fields that use a type report it if the type is gone, or if a message became an enum.
    if (now?.kind !== old.kind) return [];
    return [
      ...deletions(old, now),
      ...(old.kind === 'message' ? compareFields(old, now as DescMessage) : renamedValues(old, now as DescEnum)),
      ...lostReservations(old, now),
      ...lostJsonSupport(old, now),
    ];
  });
}

function finding(rule: string, field: string, change: string): SchemaFinding {
  return { kind: 'breaking', field, rule, message: `${field} ${change}` };
}

function reachedTypes(root: MessageType): Map<string, DescType> {
  const payloads = payloadFiles(root).flatMap((file) =>
    [...nestedTypes(file)].filter((type) => type.kind === 'message'),
  );
  const reached = new Map<string, DescType>([root.desc, ...payloads].map((type) => [type.typeName, type]));
  // The iteration also visits the entries that are added while it runs, once each.
  for (const type of reached.values()) {
    for (const field of type.kind === 'message' ? type.fields : []) {
      const target = field.message ?? field.enum;
      if (target !== undefined) reached.set(target.typeName, target);
    }
  }
  return reached;
}

function compareFields(old: DescMessage, now: DescMessage): SchemaFinding[] {
  const [oldFields, newFields] = [old, now].map((type) => new Map(type.fields.map((field) => [field.number, field])));
  return [...new Set([...oldFields!.keys(), ...newFields!.keys()])].flatMap((number) => {
    const [before, after] = [oldFields!.get(number), newFields!.get(number)];
    const changes = before && after ? fieldChanges(before, after) : [];
    if (isRequired(before) !== isRequired(after)) {
      const change = isRequired(before)
        ? 'is no longer required; keep it required'
        : 'is newly required; make it optional';
      changes.push({ rule: 'MESSAGE_SAME_REQUIRED_FIELDS', change });
    }
    return changes.map(({ rule, change }) => finding(rule, `${old.typeName}.${(before ?? after)!.name}`, change));
  });
}

/** Like Buf, this rule reads only proto2's label. In an edition, it misses a required field that is added or deleted. */
function isRequired(field: DescField | undefined): boolean {
  return field?.proto.label === FieldDescriptorProto_Label.REQUIRED;
}

/** The names of the fields or enum values, by number. Only an enum's aliases share a number. */
function namesByNumber(type: DescType): Map<number, string[]> {
  const names = new Map<number, string[]>();
  for (const { number, name } of type.kind === 'message' ? type.fields : type.values) {
    names.set(number, [...(names.get(number) ?? []), name]);
  }
  return names;
}

function deletions(old: DescType, now: DescType): SchemaFinding[] {
  const subject = old.kind === 'message' ? 'FIELD' : 'ENUM_VALUE';
  const current = namesByNumber(now);
  const namesInUse = new Set([...current.values()].flat());
  const [ranges, reservedNames] = [reservedRanges(now), new Set(now.proto.reservedName)];
  return [...namesByNumber(old)].flatMap(([number, names]) => {
    if (current.has(number)) return [];
    const unreserved = names.filter((name) => !reservedNames.has(name));
    // A name that is still in use cannot be reserved.
    const renumbered = names.some((name) => namesInUse.has(name));
    const report = (what: string, reservation: string): SchemaFinding =>
      finding(
        `${subject}_NO_DELETE_UNLESS_${what.toUpperCase()}_RESERVED`,
        `${old.typeName}.${names[0]}`,
        renumbered
          ? `has a different number; restore the number ${number}`
          : `was deleted without reserving its ${what}; add \`reserved ${reservation};\` to ${now.typeName}`,
      );
    return [
      ...(gaps([number, number], ranges).length > 0 ? [report('number', String(number))] : []),
      ...(unreserved.length > 0 ? [report('name', spellNames(now, unreserved))] : []),
    ];
  });
}

function renamedValues(old: DescEnum, now: DescEnum): SchemaFinding[] {
  const current = namesByNumber(now);
  return [...namesByNumber(old)].flatMap(([number, names]) => {
    const newNames = current.get(number);
    const lost = names.filter((name) => newNames?.includes(name) === false);
    if (lost.length === 0) return [];
    const change = `(${number}) is now named ${newNames!.join(', ')}; keep ${lost.join(', ')}, as an alias if you set \`option allow_alias = true;\``;
    return [finding('ENUM_VALUE_SAME_NAME', `${old.typeName}.${names[0]}`, change)];
  });
}

function lostReservations(old: DescType, now: DescType): SchemaFinding[] {
  const [ranges, names] = [reservedRanges(now), new Set(now.proto.reservedName)];
  const lost = [
    ...reservedRanges(old)
      .flatMap((range) => gaps(range, ranges))
      .map(([first, last]) => (first === last ? `${first}` : `${first} to ${last}`)),
    ...old.proto.reservedName.filter((name) => !names.has(name)).map((name) => spellNames(now, [name])),
  ];
  const rule = `RESERVED_${old.kind.toUpperCase()}_NO_DELETE`;
  return lost.map((what) =>
    finding(rule, old.typeName, `no longer reserves ${what}; restore \`reserved ${what};\` and do not reuse it`),
  );
}

type Range = readonly [first: number, last: number];

/** In ascending order. A descriptor's range includes its end for an enum, but not for a message. */
function reservedRanges(type: DescType): Range[] {
  return type.proto.reservedRange
    .map(({ start, end }): Range => [start, type.kind === 'enum' ? end : end - 1])
    .sort(([a], [b]) => a - b);
}

/** The parts of a range that the sorted ranges do not cover. */
function gaps([first, last]: Range, ranges: readonly Range[]): Range[] {
  const uncovered: Range[] = [];
  let next = first;
  for (const [start, end] of ranges) {
    if (start > last) break;
    if (start > next) uncovered.push([next, start - 1]);
    next = Math.max(next, end + 1);
  }
  return next <= last ? [...uncovered, [next, last]] : uncovered;
}

/** A `reserved` statement takes quoted names in proto2 and proto3, and identifiers in an edition. */
function spellNames(type: DescType, names: readonly string[]): string {
  return names.map((name) => (type.file.edition >= Edition.EDITION_2023 ? name : `"${name}"`)).join(', ');
}

function lostJsonSupport(old: DescType, now: DescType): SchemaFinding[] {
  if (!supportsJson(old) || supportsJson(now)) return [];
  const change = 'now has only best-effort JSON support; use proto3, or an edition with `features.json_format = ALLOW`';
  return [finding(`${old.kind.toUpperCase()}_SAME_JSON_FORMAT`, old.typeName, change)];
}

function supportsJson(type: DescType): boolean {
  const declared = type.proto.options?.features?.jsonFormat;
  if (!declared && type.parent !== undefined) return supportsJson(type.parent);
  const format = declared || type.file.proto.options?.features?.jsonFormat;
  return format ? format === FeatureSet_JsonFormat.ALLOW : type.file.edition !== Edition.EDITION_PROTO2;
}
