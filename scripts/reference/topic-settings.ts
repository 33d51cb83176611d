/** Renders the page of topic and queue settings from their declarations. */
import {
  amountInWords,
  fullDescription,
  kafkaSettings,
  queueDeclarations,
  settingsWithOptions,
  type TopicSetting,
  takesFalse,
  topicDeclarations,
} from '@fleetmq/metadata';
import { capitalized, code, page, table, withRelativeLinks } from './markdown.ts';

const introduction = `This page lists the settings of topics and queues. The [topic reference](topics.md) shows how to change them and how they work together,
and [Configuration](../operating/configuration.md) has the settings of the servers.`;

const queuesIntroduction = `Only a queue can have these settings, and they have no cluster-wide defaults. The option is that of \`admin.queues.create\` and \`configure\`,
and the flag is that of \`fleetmq queue create\` and \`config\`.`;

const kafkaIntroduction = `A topic can also have the other settings of Kafka 3 and 4. They are validated as in Kafka, stored and reported back, and have no cluster-wide
defaults. Any other name is refused. [Some values are replaced or refused](topics.md#kafkas-values), and
[Tiered storage](../operating/tiered-storage.md) explains the settings that move records to a store.`;

export function topicSettingsPage(): string {
  const topicRows = Object.entries<TopicSetting>(topicDeclarations).map(([name, setting]) => [
    code(name),
    ...settingCells(setting),
  ]);
  const queueRows = Object.entries<TopicSetting>(queueDeclarations).map(([name, setting]) => [
    code(name),
    optionCell(name),
    ...settingCells(setting),
  ]);
  return page('Topic settings', 'packages/metadata/src/{topic,queue,kafka}-settings.ts', [
    introduction,
    '## Topics',
    table(['Setting', 'Default', 'Description'], topicRows),
    '## Queues',
    `${queuesIntroduction} ${offSentence()}`,
    table(['Setting', 'Option and flag', 'Default', 'Description'], queueRows),
    '## Settings from Kafka',
    kafkaIntroduction,
    table(["Kafka's setting", 'In FleetMQ'], kafkaRows()),
  ]);
}

function settingCells(setting: TopicSetting): string[] {
  const scope = setting.isPerTopic ? ' It has no cluster-wide default.' : '';
  return [defaultCell(setting), withRelativeLinks(fullDescription(setting)) + scope];
}

function defaultCell({ kind, defaultValue }: TopicSetting): string {
  if (defaultValue === '') return 'None';
  const hasUnit = (kind === 'duration' || kind === 'size') && Number(defaultValue) > 0;
  return hasUnit ? `${code(defaultValue)} (${amountInWords(kind, Number(defaultValue))})` : code(defaultValue);
}

function optionCell(name: string): string {
  const option = settingsWithOptions.find((setting) => setting.name === name || setting.option.per === name)?.option;
  if (option === undefined) return '';
  if (option.per === undefined) return `${code(option.name)}, ${code(option.flag)}`;
  return `${code(`${option.name}.${option.per === name ? 'perMs' : 'max'}`)}, ${code(option.flag)}`;
}

function offSentence(): string {
  const names = settingsWithOptions.filter(takesFalse).map(({ option }) => code(option.name));
  return `Pass \`false\` to turn off ${names.slice(0, -1).join(', ')} or ${names.at(-1)}.`;
}

/** Settings with the same text share a row. */
function kafkaRows(): string[][] {
  const byText = Map.groupBy(kafkaSettings, ([, { description, note = '' }]) => description ?? `${note}.`);
  return [...byText].map(([text, settings]) => [settings.map(([name]) => code(name)).join(', '), kafkaText(text)]);
}

/** These descriptions are plain text, in which only the names of settings contain dots between letters. */
function kafkaText(text: string): string {
  return capitalized(text.replace(/[a-z]+(\.[a-z]+)+/g, code));
}
