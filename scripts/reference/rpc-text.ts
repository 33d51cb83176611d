/** Turns the comments and type names of proto/ into the Markdown of one page. Comments are plain text, apart from backticks and lists. */
import { posix } from 'node:path';
import { type AnyDesc, type DescField, type DescFile, ScalarType } from '@bufbuild/protobuf';
import { getComments } from '@bufbuild/protoplugin';
import { slug } from 'github-slugger';
import { code } from './markdown.ts';
import { type Contract, errorCodeType, type ProtoType } from './rpc-contract.ts';

type Declaration = Exclude<AnyDesc, DescFile>;

/** Matches the parts of a comment that cannot be copied as text. The first alternative that matches wins. */
const markup = new RegExp(
  [
    '(?<verbatim>`[^`]*`|^ {4}.*)',
    String.raw`(?<page>docs/[\w/-]+\.md)`,
    String.raw`(?<field>\b[A-Z]\w+\.[a-z]\w*)`,
    String.raw`(?<identifier>\b(?:\w+\.)*\w*_\w+(?:[.~]\w+)*)`,
    String.raw`[\\*<[~]`,
  ].join('|'),
  'gm',
);

export class PageText {
  readonly #contract: Contract;
  readonly #path: string;

  /** `path` is the page's own, to which its links are relative. */
  constructor(contract: Contract, path: string) {
    this.#contract = contract;
    this.#path = path;
  }

  link(label: string, path: string, heading?: string): string {
    const file = path === this.#path ? '' : posix.relative(posix.dirname(this.#path), path);
    const anchor = heading === undefined ? '' : `#${slug(heading)}`;
    return `[${label}](${file}${anchor})`;
  }

  comment(declaration: Declaration): string {
    const { leading = '' } = getComments(declaration);
    const text = leading.replace(/^ /gm, '').trim();
    return text.replace(markup, (match, ...rest) => {
      const { verbatim, page, field, identifier } = rest.at(-1);
      if (verbatim) return match;
      if (page) return this.link(page, page);
      if (field) return this.#fieldReference(field, packageOf(declaration));
      return identifier ? code(identifier) : `\\${match}`;
    });
  }

  /** A table's cell cannot hold a list, so its items become sentences. */
  cell(declaration: Declaration): string {
    return this.comment(declaration).replace(/^- /gm, '');
  }

  typeName(type: ProtoType): string {
    const label = code(type.name);
    if (type.typeName === errorCodeType) return this.link(label, 'docs/reference/errors.md');
    const path = this.#contract.pageOf(type);
    return path === undefined ? label : this.link(label, path, type.name);
  }

  fieldType(field: DescField): string {
    const type = field.message ?? field.enum;
    const element = type === undefined ? scalarName(field.scalar as ScalarType) : this.typeName(type);
    if (field.fieldKind === 'map') return `map of ${scalarName(field.mapKey)} to ${element}`;
    if (field.fieldKind === 'list') return `repeated ${element}`;
    return field.proto.proto3Optional ? `optional ${element}` : element;
  }

  /** Links `Message.field` to the message of that name in the comment's own package, or else in the common one. */
  #fieldReference(reference: string, packageName: string): string {
    const [name] = reference.split('.');
    const message = this.#contract.message(`${packageName}.${name}`) ?? this.#contract.message(`rustmq.common.${name}`);
    const path = message && this.#contract.pageOf(message);
    return path === undefined ? code(reference) : this.link(code(reference), path, name);
  }
}

function packageOf(declaration: Declaration): string {
  const { file } = 'file' in declaration ? declaration : declaration.parent;
  return file.proto.package;
}

function scalarName(scalar: ScalarType): string {
  return code(ScalarType[scalar].toLowerCase());
}
