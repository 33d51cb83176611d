/**
 * Renders the README and every file that its links lead to as the pages of the manual. Anchors equal GitHub's. All links are
 * relative, so the pages work under any path. Raw HTML is never passed through, because the pages share the console's origin.
 */
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import Slugger from 'github-slugger';
import { Marked, Renderer, type RendererObject, type Token } from 'marked';
import { codeBlock, escapeHtml } from './manual-code.ts';

export interface Section {
  /** Empty for the start of a page. */
  readonly anchor: string;
  readonly heading: string;
  readonly depth: number;
  /** Its paragraphs, list items and table rows. */
  readonly passages: string[];
  readonly codeBlocks: string[];
}

export interface Link {
  /** Relative to the page that has the link, unless it leaves the manual. */
  readonly target: string;
  readonly label: string;
}

export interface Page {
  /** The path in the repository. */
  readonly source: string;
  /** The path in the manual. */
  readonly path: string;
  readonly title: string;
  readonly html: string;
  /** Empty unless the source is Markdown. */
  readonly sections: readonly Section[];
  readonly links: readonly Link[];
}

export interface IndexEntry {
  readonly group: string;
  readonly title: string;
  readonly summary: string;
  readonly path: string;
}

export class ManualPages {
  readonly pages: Page[] = [];
  /** The images and downloads, by their path in the manual. */
  readonly assets: Map<string, Uint8Array> = new Map();
  /** The repository's files that were read. */
  readonly inputs: Set<string> = new Set();
  readonly #root: string;
  readonly #linked = new Set(['README.md', 'docs/README.md']);

  constructor(root: string) {
    this.#root = root;
    // Iterating over a Set also visits the elements that are added meanwhile.
    for (const source of this.#linked) {
      this.pages.push(source.endsWith('.md') ? this.#renderMarkdown(source) : this.#renderFile(source));
    }
  }

  /** The list items of docs/README.md that start with a link, each with the heading above it. */
  index(): IndexEntry[] {
    const entries: IndexEntry[] = [];
    let group = '';
    for (const token of new Marked().lexer(this.#read('docs/README.md').toString())) {
      if (token.type === 'heading') group = textOf(token);
      for (const item of token.type === 'list' ? token['items'] : []) {
        const link = item.tokens[0]?.tokens?.[0];
        if (link?.type !== 'link' || URL.canParse(link.href)) continue;
        entries.push({
          group,
          title: textOf(link),
          summary: textOf(item),
          path: pathOf(posix.join('docs', link.href)),
        });
      }
    }
    return entries;
  }

  #renderMarkdown(source: string): Page {
    const slugger = new Slugger();
    const anchors = new Map<Token, string>();
    const links: Link[] = [];
    const resolve = (href: string, isImage: boolean) => this.#resolve(source, href, isImage);
    const renderer: RendererObject = {
      heading(token) {
        const anchor = slugger.slug(textOf(token));
        anchors.set(token, anchor);
        const link = `<a class="anchor" href="#${anchor}" aria-label="Link to this section"></a>`;
        return `<h${token.depth} id="${anchor}">${this.parser.parseInline(token.tokens)}${link}</h${token.depth}>\n`;
      },
      link({ href, tokens }) {
        const target = resolve(href, false);
        const label = this.parser.parseInline(tokens);
        if (target === undefined) return label;
        links.push({ target, label: tokens.map(textOf).join('') });
        return `<a href="${escapeHtml(target)}">${label}</a>`;
      },
      image({ href, text }) {
        const target = resolve(href, true);
        if (target === undefined) return escapeHtml(text);
        return `<img src="${escapeHtml(target)}" alt="${escapeHtml(text)}">`;
      },
      code: ({ text, lang }) => codeBlock(text, lang),
      table(token) {
        return `<div class="table" tabindex="0">${Renderer.prototype.table.call(this, token)}</div>\n`;
      },
      html: ({ text }) => escapeHtml(text.replace(/<!--.*?-->/gs, '')),
      // After a tag such as <kbd>, marked would leave the text unescaped.
      text: (token) => ('escaped' in token && token.escaped ? escapeHtml(token.text) : false),
    };
    const marked = new Marked({ renderer });
    const tokens = marked.lexer(
      this.#read(source)
        .toString()
        .replace(/^\ufeff/, ''),
    );
    const html = marked.parser(tokens);

    const sections: Section[] = [];
    for (const token of tokens) {
      const last = sections.at(-1);
      if (token.type === 'heading') {
        const anchor = last === undefined ? '' : (anchors.get(token) as string);
        sections.push({ anchor, heading: textOf(token), depth: token['depth'], passages: [], codeBlocks: [] });
      } else if (token.type === 'code') last?.codeBlocks.push(textOf(token));
      else last?.passages.push(...passagesOf(token));
    }
    return { source, path: pathOf(source), title: sections[0]?.heading ?? source, html, sections, links };
  }

  #renderFile(source: string): Page {
    const path = pathOf(source);
    const name = escapeHtml(posix.basename(source));
    const download = escapeHtml(relativeUrl(path, this.#addAsset(source, '.txt')));
    const link = `<p><a href="${download}" download="${name}">Download ${name}</a></p>`;
    const contents = codeBlock(this.#read(source).toString(), posix.extname(source).slice(1));
    const html = `<h1>${escapeHtml(source)}</h1>\n${link}\n${contents}`;
    return { source, path, title: source, html, sections: [], links: [] };
  }

  /** Returns undefined if the manual cannot hold the target, such as a directory or an image on another host. */
  #resolve(from: string, href: string, isImage: boolean): string | undefined {
    if (URL.canParse(href)) return !isImage && /^(https?|mailto):/.test(href) ? href : undefined;
    const [file = '', anchor] = href.split('#');
    if (file === '') return href;
    let source = posix.join(posix.dirname(from), decodeURIComponent(file));
    if (this.#isFile(`${source}/README.md`)) source = posix.join(source, 'README.md');
    if (source.startsWith('../') || !this.#isFile(source)) return undefined;
    if (/\.(png|svg)$/.test(source)) return relativeUrl(pathOf(from), this.#addAsset(source, posix.extname(source)));
    this.#linked.add(source);
    const fragment = anchor !== undefined && source.endsWith('.md') ? `#${anchor}` : '';
    return relativeUrl(pathOf(from), pathOf(source)) + fragment;
  }

  #addAsset(source: string, extension: string): string {
    const contents = this.#read(source);
    const path = assetPath(`${posix.parse(source).name}${extension}`, contents);
    this.assets.set(path, contents);
    return path;
  }

  #isFile(source: string): boolean {
    try {
      return statSync(join(this.#root, source)).isFile();
    } catch {
      return false;
    }
  }

  #read(source: string): Buffer {
    this.inputs.add(source);
    return readFileSync(join(this.#root, source));
  }
}

/** Files outside docs/ get flat names in one directory. */
function pathOf(source: string): string {
  if (source === 'README.md') return 'index.html';
  const name = `${source.replace(/\.md$/, '')}.html`;
  if (source.startsWith('docs/')) return name.slice('docs/'.length);
  return `repository/${name.replace(/^\./, '').replaceAll('/', '-')}`;
}

/** The name contains a hash of the contents, so browsers may cache the file permanently. */
export function assetPath(file: string, contents: string | Uint8Array): string {
  const { name, ext } = posix.parse(file);
  return `assets/${name.replace(/^\./, '')}-${createHash('sha256').update(contents).digest('hex').slice(0, 8)}${ext}`;
}

export function relativeUrl(fromPage: string, to: string): string {
  return encodeURI(posix.relative(posix.dirname(`/${fromPage}`), `/${to}`));
}

function passagesOf(token: Token): string[] {
  if (token.type === 'list') return token['items'].map(textOf);
  if (token.type === 'table') return token['rows'].map((cells: Token[]) => cells.map(textOf).join(' · '));
  return [textOf(token)];
}

/** The text that a reader sees. */
function textOf(token: Token): string {
  const join = (tokens: Token[], separator: string): string => tokens.map(textOf).join(separator);
  if (token.type === 'html') return '';
  if (token.type === 'list') return join(token['items'], ' ');
  if ('tokens' in token && token.tokens !== undefined) return join(token.tokens, token.type === 'list_item' ? ' ' : '');
  return 'text' in token ? token.text : ' ';
}
