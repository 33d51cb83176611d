/**
 * Renders the client's API reference from its declarations. A name's source file decides its page, so a new export needs no
 * change here. Rendering fails if one of the client's own classes, functions, methods or options has no TSDoc.
 */
import { join, posix, relative } from 'node:path';
import { root } from '../tools.ts';
import { type Declaration, readDeclarations } from './client-declarations.ts';
import { clientDirectory, section } from './client-section.ts';
import { code, page } from './markdown.ts';
import { loadContract } from './rpc-contract.ts';

interface Subject {
  readonly file: string;
  readonly title: string;
  /** The guide that explains these calls, as a link. */
  readonly guide: string;
  /** Matches paths below packages/client/src. The first subject that matches gets the name. */
  readonly sources: RegExp;
}

const subjects: readonly Subject[] = [
  {
    file: 'producing.md',
    title: 'Producer API',
    guide: '[Producing](../../using/producing.md)',
    sources: /^(producer|transactions|load)\/|\/record\/src\/rows\//,
  },
  {
    file: 'consuming.md',
    title: 'Consumer API',
    guide: '[Consuming](../../using/consuming.md)',
    sources: /^(consumer|history)\//,
  },
  { file: 'queues.md', title: 'Queue API', guide: '[Queues](../../using/queues.md)', sources: /^queues\// },
  {
    file: 'outbox.md',
    title: 'Outbox API',
    guide: '[Jobs from a PostgreSQL transaction](../../using/outbox.md)',
    sources: /^outbox/,
  },
  { file: 'tables.md', title: 'Table API', guide: '[Tables](../../using/tables.md)', sources: /^tables\// },
  { file: 'queries.md', title: 'Query API', guide: '[Querying](../../using/querying.md)', sources: /^query\// },
  {
    file: 'pages.md',
    title: 'Page, view and presence API',
    guide: '[Browsers](../../using/browsers.md)',
    sources: /^(page|live\/)/,
  },
  {
    file: 'queue-admin.md',
    title: 'Queue administration API',
    guide: '[Managing queues](../../using/queues.md#managing-queues)',
    sources: /^admin\/queue/,
  },
  { file: 'admin.md', title: 'Admin API', guide: '[Concepts](../../using/concepts.md)', sources: /^admin\// },
  { file: 'client.md', title: 'Connection API', guide: 'the [tutorial](../../tutorial.md)', sources: /./ },
];

const client = join(root, 'packages/client');
const entryPoints = ['root-node.ts', 'page.ts', 'tracing.ts', 'outbox.ts'].map((file) => join(client, 'src', file));

let declarations: readonly Declaration[] | undefined;

export const clientPages: Readonly<Record<string, () => Promise<string>>> = Object.fromEntries(
  subjects.map((subject) => [`${clientDirectory}/${subject.file}`, () => subjectPage(subject)]),
);

async function subjectPage(subject: Subject): Promise<string> {
  declarations ??= readDeclarations(join(client, 'tsconfig.docs.json'), entryPoints);
  const links = await linksToMessages();
  for (const declaration of declarations) {
    const home = subjectOf(declaration);
    links.set(declaration.name, `${home === subject ? '' : home.file}#${declaration.name.toLowerCase()}`);
  }
  const own = declarations.filter((declaration) => subjectOf(declaration) === subject).sort(compare);
  requireTsdoc(own.filter((declaration) => !sourceOf(declaration).startsWith('../')));
  const contents = own.map(({ name }) => `[${code(name)}](#${name.toLowerCase()})`);
  return page(subject.title, 'the TSDoc in packages/client/src', [
    `This page is part of the [client's API reference](../client-api.md). For an introduction, read ${subject.guide}.`,
    contents.join(' · '),
    ...own.flatMap((declaration) => section(declaration, links)),
  ]);
}

/** These are the contract's messages that the client returns as they are, without exporting their types. */
const returnedMessages = /^(TopicMetadata|ConfigEntry|GroupLag|GroupMember|GroupSummary|FailedReplica|PlannedMove)$/;

async function linksToMessages(): Promise<Map<string, string>> {
  const contract = await loadContract();
  const links = new Map<string, string>();
  for (const type of contract.types().filter(({ name }) => returnedMessages.test(name))) {
    const path = posix.relative(clientDirectory, contract.pageOf(type) as string);
    links.set(type.name, `${path}#${type.name.toLowerCase()}`);
  }
  return links;
}

/** Throws with all the names that need TSDoc and have none. */
export function requireTsdoc(all: readonly Declaration[]): void {
  const missing: string[] = [];
  for (const { name, kind, doc, methods, properties } of all) {
    if ((kind === 'class' || kind === 'function') && doc.paragraphs.length === 0) missing.push(name);
    for (const method of methods) {
      if (method.signatures[0]?.doc.paragraphs.length === 0) missing.push(`${name}.${method.name}`);
    }
    for (const option of name.endsWith('Options') ? properties : []) {
      if (option.doc.paragraphs.length === 0) missing.push(`${name}.${option.name}`);
    }
  }
  if (missing.length > 0) throw new Error(`add TSDoc to these, or mark them @internal: ${missing.join(', ')}`);
}

function subjectOf(declaration: Declaration): Subject {
  const source = sourceOf(declaration);
  return subjects.find(({ sources }) => sources.test(source)) as Subject;
}

/** The path starts with `../` if the client only re-exports the name from another package. */
function sourceOf({ file }: Declaration): string {
  return relative(join(client, 'src'), file).replaceAll('\\', '/');
}

/** A page starts with what users call, continues with options and other types, and ends with errors. */
function compare(a: Declaration, b: Declaration): number {
  return rankOf(a) - rankOf(b) || (a.name < b.name ? -1 : 1);
}

function rankOf({ name, kind }: Declaration): number {
  if (name === 'connect') return 0;
  if (name.endsWith('Error')) return 5;
  if (kind === 'class') return 1;
  if (kind === 'function' || kind === 'constant') return 2;
  return name.endsWith('Options') ? 3 : 4;
}
