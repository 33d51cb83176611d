/** Renders the page of the servers' settings from their schemas. It decides only which section a setting appears in. */
import { ampleBytes } from '@fleetmq/shared/node';
import { slug } from 'github-slugger';
import { type DeclaredSetting, declaredSettings, type Program } from './declared-settings.ts';
import { code, page, table, withRelativeLinks } from './markdown.ts';
import { amountOf, defaultOf, rangeOf, sizeOf } from './setting-cells.ts';

interface Section {
  readonly title: string;
  /** The first parts of the names of its settings. */
  readonly prefixes: readonly string[];
  /** Restricts the section to the settings that only this service has. */
  readonly only?: Program;
}

/** A setting of one or more services that describe it in the same way. */
type Row = [DeclaredSetting, ...DeclaredSetting[]];

const services = ['controller', 'broker', 'gateway'] as const;

/** A setting appears in the first section that matches it. */
const sections: readonly Section[] = [
  { title: 'Node', prefixes: ['node', 'data', 'memory', 'log', 'tracing'] },
  { title: 'Network', prefixes: ['controllers', 'listen', 'advertise', 'cors', 'console', 'reflection'] },
  { title: 'Security', prefixes: ['security'] },
  { title: 'Controllers', prefixes: ['quorum', 'raft', 'broker', 'balance', 'limits'], only: 'controller' },
  { title: 'Replication and storage', prefixes: ['replica', 'produce', 'broker'] },
  { title: 'Journal', prefixes: ['journal'] },
  { title: 'Backup', prefixes: ['backup'] },
  { title: 'Groups and transactions', prefixes: ['groups', 'subscribe', 'transactions'] },
  { title: 'Queues, schemas and Pull', prefixes: ['queues', 'schemas', 'pull', 'keys'] },
  { title: 'Bulk loads', prefixes: ['load'] },
  { title: 'Broker limits', prefixes: ['limits'], only: 'broker' },
  { title: 'Connection and gateway limits', prefixes: ['limits'] },
  { title: 'Kafka clients', prefixes: ['kafka'] },
  { title: 'Queries', prefixes: ['query'] },
];

const introduction = `This page lists the settings of the controller, the broker and the gateway, and those of \`fleetmq server\`, which runs all three.
[Configuration](../operating/configuration.md) shows how to set them. Topics have [their own settings](topic-settings.md).`;

const serverIntroduction = `[\`fleetmq server\`](../operating/deployment.md#a-single-node) takes the settings of all three services, and a shared one applies to each.
\`listen.client\` is the gateway's listener, and \`limits.partitions\` has the broker's default. The following settings are its own, or have another meaning there.`;

const memoryIntroduction = `These defaults shrink under a [memory limit](../operating/deployment.md#memory-limits). \`--print-config\` shows the values
that a service gets on your machine.`;

export async function settingsPage(): Promise<string> {
  const ofServices = (await Promise.all(services.map(declaredSettings))).flat();
  const rows = rowsOf(ofServices);
  const bodies = new Map(sections.map((section) => [section.title, sectionBlocks(section, rows)]));
  bodies.set('Single server', serverBlocks(await declaredSettings('server'), ofServices));
  bodies.set('Defaults under a memory limit', [memoryIntroduction, shrinkingTable(rows)]);
  const contents = [...bodies.keys()].map((title) => `- [${title}](#${slug(title)})`).join('\n');
  const blocks = [...bodies].flatMap(([title, body]) => [`## ${title}`, ...body]);
  return page('Server settings', "each service's config.ts", [introduction, contents, ...blocks]);
}

function rowsOf(settings: readonly DeclaredSetting[]): Row[] {
  return [...Map.groupBy(settings, identityOf).values()] as Row[];
}

function identityOf({ key, description }: DeclaredSetting): string {
  return `${key} ${description}`;
}

function sectionOf(row: Row): Section {
  const [{ key, section }] = row;
  const found = sections.find(
    ({ prefixes, only }) =>
      prefixes.includes(section.name) && (only === undefined || row.every(({ program }) => program === only)),
  );
  if (found === undefined) throw new Error(`${key} has no section: add one to scripts/reference/settings.ts`);
  return found;
}

function sectionBlocks(section: Section, allRows: readonly Row[]): string[] {
  const matching = allRows.filter((row) => sectionOf(row) === section);
  const rows = section.prefixes.flatMap((prefix) => matching.filter(([first]) => first.section.name === prefix));
  const notes = new Set(rows.flatMap((row) => row.at(-1)?.section.description ?? []));
  const cells = rows.map((row) => [
    code(row[0].key),
    servicesOf(row),
    cellOf(row, defaultOf),
    cellOf(row, rangeOf),
    withRelativeLinks(row[0].description),
  ]);
  return [
    ...[...notes].map(withRelativeLinks),
    table(['Setting', 'Services', 'Default', 'Range', 'Description'], cells),
  ];
}

function servicesOf(row: Row): string {
  return row.length === services.length ? 'all' : row.map(({ program }) => program).join(', ');
}

/** Names the services if their values differ. */
function cellOf(row: Row, textOf: (setting: DeclaredSetting) => string): string {
  const common = textOf(row[0]);
  if (row.every((setting) => textOf(setting) === common)) return common;
  return row.map((setting) => `${textOf(setting)} (${setting.program})`).join(', ');
}

function serverBlocks(ofServer: readonly DeclaredSetting[], ofServices: readonly DeclaredSetting[]): string[] {
  const inherited = new Set(ofServices.map(declarationOf));
  const cells = ofServer
    .filter((setting) => !inherited.has(declarationOf(setting)))
    .map((setting) => [
      code(setting.key),
      defaultOf(setting),
      rangeOf(setting),
      withRelativeLinks(setting.description),
    ]);
  const accepted = new Set(ofServer.map(({ key }) => key));
  const refused = new Set(ofServices.map(({ key }) => key).filter((key) => !accepted.has(key)));
  return [
    serverIntroduction,
    table(['Setting', 'Default', 'Range', 'Description'], cells),
    `It assigns these settings itself, and refuses them as unknown keys: ${[...refused].sort().map(code).join(', ')}.`,
  ];
}

function declarationOf(setting: DeclaredSetting): string {
  return `${identityOf(setting)} ${defaultOf(setting)}`;
}

function shrinkingTable(rows: readonly Row[]): string {
  const cells = rows.flatMap((row) => {
    const [{ key, shrinks }] = row;
    if (shrinks === undefined) return [];
    const fullFromBytes = Number.isFinite(shrinks.fullFromBytes) ? shrinks.fullFromBytes : ampleBytes;
    return [
      [code(key), servicesOf(row), amountOf(key, shrinks.full), sizeOf(fullFromBytes), amountOf(key, shrinks.floor)],
    ];
  });
  return table(['Setting', 'Services', 'Full default', 'Shrinks below a limit of', 'Shrinks at most to'], cells);
}
