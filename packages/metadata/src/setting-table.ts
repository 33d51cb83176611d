/** Joins the declarations of topics' and queues' settings into the one table in which the servers look a setting up. */
import { queueDeclarations } from './queue-settings.ts';
import type { TopicSetting } from './setting-declaration.ts';
import { fullDescription, plainText } from './setting-text.ts';
import { topicDeclarations } from './topic-settings.ts';

const declarations = { ...topicDeclarations, ...queueDeclarations };

type Declarations = typeof declarations;
export type TopicSettingName = keyof Declarations;

type Described<Setting> = Omit<Setting, 'description'> & { readonly description: string };

/** Describe calls return the description, and their callers do not render Markdown. */
function withPlainDescription(setting: TopicSetting): TopicSetting {
  return { ...setting, description: plainText(fullDescription(setting)) };
}

export const topicSettings = Object.fromEntries(
  Object.entries(declarations).map(([name, setting]) => [name, withPlainDescription(setting)]),
) as { readonly [Name in TopicSettingName]: Described<Declarations[Name]> };

/** Every setting's name, sorted. */
export const topicSettingNames: readonly TopicSettingName[] = (Object.keys(topicSettings) as TopicSettingName[]).sort();

export function isTopicSettingName(name: string): name is TopicSettingName {
  return Object.hasOwn(topicSettings, name);
}

export function settingNamed(name: string): TopicSetting | undefined {
  return isTopicSettingName(name) ? topicSettings[name] : undefined;
}
