/**
 * Generates pairs of `.proto` files. A file is a flat record of choices, and its second version redraws a few of them.
 * Rendering skips the choices that the syntax does not allow, so every file compiles.
 */
import * as fc from 'fast-check';

const keyTypes = 'int32 uint32 int64 uint64 sint32 sint64 fixed32 sfixed32 fixed64 sfixed64 bool string'.split(' ');
const scalars = [...keyTypes, 'bytes', 'float', 'double'];
/** `Other.Kind` has the short name and the value names of `Kind`, so that a field's enum can move. */
const messages = ['Root', 'Other', 'Other.Inner'];
const enums = ['Kind', 'Other.Kind', 'State'];
const fieldNumbers = [1, 2, 3, 4];
const valueNumbers = [0, 1, 2];

const rarely = fc.constantFrom(false, false, false, true);
const jsonFormat = fc.constantFrom('', '', 'ALLOW', 'LEGACY_BEST_EFFORT');
const slot = { absent: rarely, numberFree: rarely, nameFree: rarely, suffix: fc.constantFrom('', '', '_x', 'X') };
const fieldChoices = {
  ...slot,
  type: fc.oneof(...[scalars, keyTypes.slice(0, 4), messages, enums].map((types) => fc.constantFrom(...types))),
  label: fc.constantFrom('', '', 'optional', 'required', 'repeated', 'map', 'first', 'second'),
  key: fc.constantFrom(...keyTypes),
  group: rarely,
  jsonName: rarely,
  default: fc.constantFrom(undefined, undefined, 0, 1, 2),
};
const typeChoices = {
  jsonFormat,
  reversed: rarely,
  tail: fc.constantFrom('', '9 to max', '9 to 20', '15 to 20, 9 to 14'),
};
const prefixed = (prefix, choices) => Object.entries(choices).map(([name, choice]) => [`${prefix}/${name}`, choice]);
const choices = Object.fromEntries([
  ...prefixed('file', { syntax: fc.constantFrom('proto2', 'proto3', '2023', '2024'), jsonFormat }),
  ...[...messages, ...enums].flatMap((type) => prefixed(type, typeChoices)),
  ...messages.flatMap((type) => fieldNumbers.flatMap((number) => prefixed(`${type}/${number}`, fieldChoices))),
  ...enums.flatMap((type) =>
    valueNumbers.flatMap((number) => prefixed(`${type}/${number}`, { ...slot, alias: rarely })),
  ),
]);
const anyKey = fc.oneof(
  { weight: 30, arbitrary: fc.constantFrom(...Object.keys(choices)) },
  { weight: 10, arbitrary: fc.constantFrom(...Object.keys(choices).filter((key) => /(type|absent)$/.test(key))) },
  { weight: 5, arbitrary: fc.constantFrom(...enums.flatMap((type) => [`${type}/1/absent`, `${type}/2/absent`])) },
  { weight: 1, arbitrary: fc.constantFrom('file/syntax', 'file/jsonFormat') },
);
const mutation = anyKey.chain((key) => fc.tuple(fc.constant(key), choices[key]));

export const protoCase = fc
  .tuple(fc.record(choices), fc.array(mutation, { minLength: 1, maxLength: 30, size: 'max' }))
  .map(([before, mutations]) => ({ before, after: { ...before, ...Object.fromEntries(mutations) } }));

/** Each declaration is on its own line, which ends with a comment that names the message or enum that it belongs to. */
export function renderProto(packageName, file) {
  const syntax = file['file/syntax'];
  const edition = syntax.startsWith('20');
  const at = (prefix) => new Proxy({}, { get: (_, name) => file[`${prefix}/${String(name)}`] });
  const feature = (owner) => (edition && owner.jsonFormat ? `option features.json_format = ${owner.jsonFormat};` : '');
  const reservations = (type, numbers, nameOf) =>
    [
      ...numbers.flatMap((number) => {
        const { absent, numberFree, nameFree } = at(`${type}/${number}`);
        if (!absent || number === 0) return [];
        return [numberFree ? '' : number, nameFree ? '' : edition ? nameOf(number) : `"${nameOf(number)}"`];
      }),
      at(type).tail,
    ].flatMap((what) => (what ? [`reserved ${what};`] : []));
  const fieldName = (type, number) => `f${number}${at(`${type}/${number}`).suffix}`;
  const valueName = (type, number) =>
    `${type.split('.').at(-1).toUpperCase()}_${number}${at(`${type}/${number}`).suffix}`;
  const isReversed = (type) => syntax === 'proto2' && at(type).reversed;
  const valuesOf = (type) => valueNumbers.filter((number) => number === 0 || !at(`${type}/${number}`).absent);

  const renderEnum = (type) => {
    const numbers = isReversed(type) ? valuesOf(type).reverse() : valuesOf(type);
    const aliased = numbers.filter((number) => at(`${type}/${number}`).alias);
    return [
      `enum ${type.split('.').at(-1)} { ${feature(at(type))} // ${type}`,
      aliased.length > 0 ? 'option allow_alias = true;' : '',
      ...numbers.map((number) => `${valueName(type, number)} = ${number}; // ${type}`),
      ...aliased.map((number) => `${valueName(type, number)}_ALIAS = ${number}; // ${type}`),
      ...reservations(type, valueNumbers, (number) => valueName(type, number)),
      '}',
    ];
  };

  const defaultOf = ({ type, default: value }) => {
    if (enums.includes(type)) return valueName(type, valuesOf(type).includes(value) ? value : 0);
    if (type === 'string' || type === 'bytes') return ['""', '"1"', '"é"'][value];
    if (type === 'float' || type === 'double') return ['0', '1', 'nan'][value];
    return type === 'bool' ? value > 0 : value;
  };

  const renderField = (owner, number) => {
    const field = at(`${owner}/${number}`);
    const { type, label } = field;
    const isMap = label === 'map' && !(enums.includes(type) && isReversed(type));
    const isGroup = field.group && !isMap && messages.includes(type);
    const hasDefault = syntax !== 'proto3' && !isMap && label !== 'repeated' && !messages.includes(type);
    const options = [
      field.jsonName && `json_name = "j${number}"`,
      hasDefault && field.default !== undefined && `default = ${defaultOf(field)}`,
      edition && isGroup && 'features.message_encoding = DELIMITED',
      edition && label === 'required' && 'features.field_presence = LEGACY_REQUIRED',
    ].filter(Boolean);
    const tail = `= ${number} ${options.length > 0 ? `[${options.join(', ')}]` : ''}`;
    const name = fieldName(owner, number);
    const typeName = scalars.includes(type) ? type : `.${packageName}.${type}`;
    if (isMap) return `map<${field.key}, ${typeName}> ${name} ${tail}; // ${owner}`;
    const labels = {
      proto2: { '': 'optional', map: 'optional', optional: label, required: label },
      proto3: { optional: label },
    };
    const keyword = label === 'repeated' ? label : (labels[syntax]?.[label] ?? '');
    if (isGroup && syntax === 'proto2') return `${keyword} group F${name.slice(1)} ${tail} {} // ${owner}`;
    return `${keyword} ${typeName} ${name} ${tail}; // ${owner}`;
  };

  const renderMessage = (type, nested = []) => {
    const present = fieldNumbers.filter((number) => !at(`${type}/${number}`).absent);
    const oneofOf = (number) => /first|second/.exec(at(`${type}/${number}`).label)?.[0];
    return [
      `message ${type.split('.').at(-1)} { ${feature(at(type))} // ${type}`,
      ...[...Map.groupBy(at(type).reversed ? present.reverse() : present, oneofOf)].flatMap(([oneof, numbers]) => {
        const fields = numbers.map((number) => renderField(type, number));
        return oneof === undefined ? fields : [`oneof ${oneof} {`, ...fields, '}'];
      }),
      ...reservations(type, fieldNumbers, (number) => fieldName(type, number)),
      ...nested,
      '}',
    ];
  };

  return [
    `${edition ? 'edition' : 'syntax'} = "${syntax}"; package ${packageName};`,
    feature(at('file')),
    syntax === '2024' ? 'option features.enforce_naming_style = STYLE_LEGACY;' : '',
    ...renderMessage('Root'),
    ...renderMessage('Other', [...renderMessage('Other.Inner'), ...renderEnum('Other.Kind')]),
    ...renderEnum('Kind'),
    ...renderEnum('State'),
  ].join('\n');
}
