/** Renders one exported name of the client as a section: its properties as a table, and each method under its own heading. */
import { posix } from 'node:path';
import type { Declaration, Property, Signature } from './client-declarations.ts';
import { capitalized, code, table } from './markdown.ts';
import type { Tsdoc } from './tsdoc.ts';

export const clientDirectory = 'docs/reference/client';

/** The URL of each exported type's section, by its name. */
export type TypeLinks = ReadonlyMap<string, string>;

/** Returns the section's blocks. */
export function section(declaration: Declaration, links: TypeLinks): string[] {
  const { name, kind, doc, signatures, properties, methods } = declaration;
  const blocks = [`## ${name}`];
  if (declaration.code !== undefined) blocks.push(codeBlock(declaration.code));
  if (kind !== 'function') blocks.push(...docBlocks(doc));
  if (declaration.code !== undefined) blocks.push(...typeList(declaration.code, name, links));
  blocks.push(...signatureBlocks(signatures, name, links));
  if (properties.length > 0) {
    const rows = properties.map((property) => propertyRow(name, property, links));
    blocks.push(table([name.endsWith('Options') ? 'Option' : 'Property', 'Type', 'Description'], rows));
  }
  for (const [owner, members] of declaration.inherited) {
    blocks.push(`From ${typeLink(owner, links)}: ${members.map(code).join(', ')}.`);
  }
  for (const property of properties.filter(hasDetails)) {
    blocks.push(`### ${name}.${property.name} property`, ...docBlocks(property.doc));
  }
  // Without the last word, `Backup.status` would have the anchor of `BackupStatus`.
  for (const method of methods) {
    blocks.push(`### ${name}.${method.name} method`, ...signatureBlocks(method.signatures, name, links));
  }
  return blocks;
}

/** A table's cell holds only one paragraph. */
function hasDetails({ doc }: Property): boolean {
  return doc.paragraphs.length > 1 || doc.throws.length > 0 || doc.examples.length > 0;
}

function propertyRow(owner: string, property: Property, links: TypeLinks): string[] {
  const { name, type, isOptional, doc } = property;
  const [named] = namedTypes(type, owner, links);
  const anchor = `${owner}${name}-property`.toLowerCase();
  const more = hasDetails(property) ? [`[Details](#${anchor})`] : seeAlso(doc);
  return [
    code(isOptional ? `${name}?` : name),
    named === undefined ? code(type) : `[${code(type)}](${links.get(named)})`,
    [...doc.paragraphs.slice(0, 1), ...more].join(' '),
  ];
}

function signatureBlocks(signatures: readonly Signature[], owner: string, links: TypeLinks): string[] {
  const blocks = signatures.flatMap((signature) => [codeBlock(signature.code), ...docBlocks(signature.doc)]);
  const allCode = signatures.map((signature) => signature.code).join('\n');
  return [...blocks, ...typeList(allCode, owner, links)];
}

function docBlocks(doc: Tsdoc): string[] {
  const blocks = [...doc.paragraphs, ...seeAlso(doc)];
  if (doc.throws.length > 0) blocks.push('Throws:', doc.throws.map((text) => `- ${text}`).join('\n'));
  return [...blocks, ...doc.examples.map(codeBlock)];
}

/** A link is labelled with the words of its anchor, or else of its file's name. */
function seeAlso({ see }: Tsdoc): string[] {
  const links = see.map((target) => {
    const [path = '', anchor] = target.split('#');
    const words = (anchor ?? posix.basename(path, '.md')).replaceAll('-', ' ');
    return `[${capitalized(words)}](${posix.relative(`/${clientDirectory}`, `/${target}`)})`;
  });
  return links.length === 0 ? [] : [`See ${links.join(' and ')}.`];
}

/** A code block cannot hold links, so they follow it. */
function typeList(source: string, owner: string, links: TypeLinks): string[] {
  const named = namedTypes(source, owner, links).map((name) => typeLink(name, links));
  return named.length === 0 ? [] : [`Types: ${named.join(', ')}.`];
}

function namedTypes(source: string, owner: string, links: TypeLinks): string[] {
  const words = new Set(source.match(/\b[A-Z]\w+/g));
  return [...words].filter((word) => word !== owner && links.has(word));
}

function typeLink(name: string, links: TypeLinks): string {
  return `[${code(name)}](${links.get(name)})`;
}

function codeBlock(source: string): string {
  return `\`\`\`ts\n${source}\n\`\`\``;
}
