/**
 * Replaces the placeholders by which a properties file refers to secrets elsewhere, for the three providers that come with
 * Kafka. A value is resolved only when it is used, so a leftover property cannot fail.
 *
 * Sources: KIP-297 and KIP-421 for files, KIP-632 for directories, and KIP-887 for the environment.
 */
import { join } from 'node:path';
import type { Terminal } from '../terminal.ts';
import { invalidProperty, type Properties, parseProperties, readNamedText } from './properties.ts';

const placeholder = /\$\{([^}:]*):(?:([^}]*):)?([^}]*)\}/g;

export function withProviders(properties: Properties, env: Terminal['env']): Properties {
  const providers = properties.get('config.providers')?.split(/\s*,\s*/) ?? [];
  const lookUp = (name: string, provider: string, path: string, key: string): string | undefined => {
    switch (properties.get(`config.providers.${provider}.class`)?.split('.').at(-1)) {
      case 'EnvVarConfigProvider':
        return env[key];
      case 'FileConfigProvider':
        return parseProperties(readNamedText(name, path)).get(key);
      case 'DirectoryConfigProvider':
        return readNamedText(name, join(path, key));
      default:
        throw invalidProperty(
          `${name} needs the config provider ${provider}, which is not supported`,
          'write the value itself',
        );
    }
  };
  const resolve = (name: string, text: string): string =>
    text.replace(placeholder, (whole, provider: string, path: string | undefined, key: string) => {
      if (!providers.includes(provider)) return whole;
      const value = lookUp(name, provider, path ?? '', key);
      if (value !== undefined) return value;
      throw invalidProperty(`${name} refers to ${whole}, which is not set`, 'set it, or write the value itself');
    });
  return {
    get(name) {
      const text = properties.get(name);
      return text && resolve(name, text).trim();
    },
  };
}
