/** Reads what the servers declare about their settings. It loads no configuration, so nothing here depends on the machine. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type ConfigSchema, configJsonSchema, listSettings, type Setting } from '@fleetmq/shared/node';
import { root } from '../tools.ts';

const directories = {
  controller: 'services/controller/src',
  broker: 'services/broker/src',
  gateway: 'services/gateway/src',
  server: 'apps/cli/src/server',
};

export type Program = keyof typeof directories;

/** The keywords of JSON Schema that the reference shows. */
export interface Keywords {
  readonly description?: string;
  readonly default?: unknown;
  readonly type?: string | readonly string[];
  readonly enum?: readonly string[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly properties?: Readonly<Record<string, Keywords>>;
  readonly required?: readonly string[];
}

export interface DeclaredSetting {
  readonly program: Program;
  readonly key: string;
  readonly description: string;
  readonly isRequired: boolean;
  readonly shrinks: Setting['shrinks'];
  readonly keywords: Keywords;
  /** The top-level section of the configuration file that has the setting. */
  readonly section: { readonly name: string; readonly description: string | undefined };
}

/** Throws if a setting has no description. */
export async function declaredSettings(program: Program): Promise<DeclaredSetting[]> {
  // The packages do not export these modules.
  const module = await import(pathToFileURL(join(root, directories[program], 'config.ts')).href);
  const schema: ConfigSchema = module[`${program}Schema`];
  const file = configJsonSchema(schema) as Keywords;
  return listSettings(schema, '').map(({ key, path, shrinks }) => {
    const keywords = keywordsAt(file, path);
    const { description } = keywords;
    if (description === undefined) throw new Error(`the ${program}'s setting ${key} needs a .describe()`);
    const parents = path.slice(0, -1);
    const isRequired = keywordsAt(file, parents).required?.includes(path.at(-1) ?? '') ?? false;
    const section = { name: path[0] ?? '', description: keywordsAt(file, parents.slice(0, 1)).description };
    return { program, key, description, isRequired, shrinks, keywords, section };
  });
}

function keywordsAt(file: Keywords, path: readonly string[]): Keywords {
  return path.reduce((keywords, name) => keywords.properties?.[name] ?? {}, file);
}
