/**
 * The settings that must be equal on all servers. A joiner gets the leader's, and uses each unless it has its own. They never
 * include credentials, which every machine keeps for itself.
 */
import { valueAt } from '@fleetmq/shared/node';
import type { ServerConfig } from '../config.ts';

export type SharedSettings = Readonly<Record<string, string>>;

const sharedKeys = [
  'backup.url',
  'backup.name',
  'backup.interval-ms',
  'backup.retention-ms',
  'backup.erasure-deadline-ms',
  'backup.chunk-bytes',
  'backup.chunk-ms',
  'backup.s3.endpoint',
  'backup.s3.region',
  'backup.s3.never-versioned',
  'kafka.advertise.all-gateways',
];

type IsSet = (key: string) => boolean;

/** Returns those of the inherited settings that apply. A server with a `backup.url` of its own inherits nothing about that store. */
export function applicable(inherited: SharedSettings, isSet: IsSet): SharedSettings {
  const isOwn = (key: string): boolean => isSet(key) || (key.startsWith('backup.') && isSet('backup.url'));
  return Object.fromEntries(Object.entries(inherited).filter(([key]) => sharedKeys.includes(key) && !isOwn(key)));
}

/** Returns what this server passes on: the settings that its operator has given, and those that it has inherited. */
export function settingsToShare(config: ServerConfig, inherited: SharedSettings, isSet: IsSet): SharedSettings {
  const own = sharedKeys.filter(isSet).map((key) => [key, String(valueAt(config, key.split('.')))] as const);
  return { ...applicable(inherited, isSet), ...Object.fromEntries(own.filter(([, value]) => !mayHaveSecret(value))) };
}

/** The values stay text, which each service parses as it does a flag. */
export function withSettings(config: ServerConfig, settings: SharedSettings): ServerConfig {
  return Object.entries(settings).reduce((next, [key, value]) => withValue(next, key.split('.'), value), config);
}

function withValue<Section>(section: Section, [name = '', ...rest]: readonly string[], value: string): Section {
  return { ...section, [name]: rest.length === 0 ? value : withValue(valueAt(section, [name]), rest, value) };
}

function mayHaveSecret(value: string): boolean {
  const url = URL.parse(value);
  return url !== null && url.username + url.password + url.search !== '';
}
