/** The settings that say where a cluster is and how to log in. Each can come from a flag, an environment variable or a context. */
import { resolve } from 'node:path';
import { expandHome } from '@fleetmq/shared/runtime/home-path';
import { UsageError } from '../failure.ts';

export const connectionSettings = {
  url: {
    flag: '--url <list>',
    variable: 'FLEETMQ_URL',
    help: 'one gateway, or several separated by commas, of which the next is used if one is down',
  },
  brokers: {
    flag: '--brokers <list>',
    variable: undefined,
    help: 'connect directly to these brokers (HOST:PORT,...) instead of a gateway; administrative changes need a gateway',
  },
  tlsCa: {
    flag: '--tls-ca <file>',
    variable: 'FLEETMQ_TLS_CA',
    help: "trust this CA instead of the system's",
  },
  tlsCert: {
    flag: '--tls-cert <file>',
    variable: 'FLEETMQ_TLS_CERT',
    help: 'log in with this client certificate',
  },
  tlsKey: {
    flag: '--tls-key <file>',
    variable: 'FLEETMQ_TLS_KEY',
    help: "the client certificate's private key",
  },
  user: {
    flag: '--user <name>',
    variable: 'FLEETMQ_USER',
    help: 'log in as this user',
  },
  passwordFile: {
    flag: '--password-file <file>',
    variable: 'FLEETMQ_PASSWORD_FILE',
    help: "read the user's password from this file, or from stdin for -, instead of a prompt",
  },
  tokenFile: {
    flag: '--token-file <file>',
    variable: 'FLEETMQ_TOKEN_FILE',
    help: 'log in with the token in this file',
  },
} as const;

export type SettingName = keyof typeof connectionSettings;
export type Settings = { readonly [Name in SettingName]?: string | undefined };
export type Environment = Readonly<Record<string, string | undefined>>;

export const settingNames = Object.keys(connectionSettings) as readonly SettingName[];
const fileSettings: readonly SettingName[] = ['tlsCa', 'tlsCert', 'tlsKey', 'passwordFile', 'tokenFile'];

/** The setting's flag without its dashes, such as `tls-ca`. */
export function spellingOf(name: SettingName): string {
  return connectionSettings[name].flag.replace(/^--| .*/g, '');
}

/** Builds settings from a lookup, leaving out those that it does not have. */
export function settingsFrom(lookUp: (name: SettingName) => string | undefined): Settings {
  return Object.fromEntries(
    settingNames.map((name) => [name, lookUp(name)]).filter(([, value]) => value !== undefined),
  );
}

/** An empty variable counts as unset. */
export function settingsInEnvironment(env: Environment): Settings {
  return settingsFrom((name) => env[connectionSettings[name].variable ?? ''] || undefined);
}

/** Refuses combinations that would leave one of the settings unused. */
export function checkSettings(settings: Settings): void {
  if ((settings.tlsCert === undefined) !== (settings.tlsKey === undefined)) {
    throw new UsageError('--tls-cert and --tls-key must be given together');
  }
  if (settings.user !== undefined && settings.tokenFile !== undefined) {
    throw new UsageError('both a user and a token are given', 'give only one of them');
  }
  if (settings.user === undefined && settings.passwordFile !== undefined) {
    throw new UsageError('a password is given, but no user', 'add --user NAME, or set FLEETMQ_USER');
  }
}

/** Expands `~/` in paths, which a shell leaves alone in a quoted variable or after `--flag=`. */
export function withHomeExpanded(settings: Settings): Settings {
  return settingsFrom((name) => {
    const value = settings[name];
    return value !== undefined && fileSettings.includes(name) ? expandHome(value) : value;
  });
}

/** Makes paths absolute, so that a context works from any directory. */
export function storable(settings: Settings): Settings {
  return settingsFrom((name) => {
    const value = settings[name];
    const isFile = fileSettings.includes(name);
    if (value === '' || (isFile && value === '-')) {
      throw new UsageError(`a context cannot store "${value}" as --${spellingOf(name)}`);
    }
    if (name === 'url' && /(?:^|,|\/\/)[^/]*@/.test(value ?? '')) {
      throw new UsageError('an address cannot contain credentials', 'give --user and --password-file');
    }
    return isFile && value !== undefined ? resolve(expandHome(value)) : value;
  });
}
