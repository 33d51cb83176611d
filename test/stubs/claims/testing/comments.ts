/** Reads the comments of the client-facing proto files. */
import { readFileSync } from 'node:fs';
import { clientFiles, protoDirectory } from '../../testing/stubs.ts';

/**
 * Each field's comment as one line, by `Message.field`. Messages of fleetmq.v1 have the prefix `v1.`, because some have
 * the names of others. Every request has the same `version`, so those fields share one entry.
 */
export const comments = new Map();

for (const file of clientFiles) {
  const prefix = file.startsWith('fleetmq/') ? 'v1.' : '';
  let message = '';
  let lines = [];
  for (const line of readFileSync(`${protoDirectory}/${file}`, 'utf8').split('\n')) {
    const comment = /^\s*\/\/ ?(.*)/.exec(line)?.[1];
    if (comment !== undefined) {
      lines.push(comment);
      continue;
    }
    message = /^message (\w+)/.exec(line)?.[1] ?? message;
    const [, type, field] = /(\S+) (\w+) = \d+/.exec(line) ?? [];
    const text = lines.join(' ').replace(/ +/g, ' ');
    const isVersion = type?.endsWith('ApiVersion') && text === 'The API version that the caller uses. Default: 1.0.0.';
    if (field !== undefined) comments.set(isVersion ? '*.version' : `${prefix}${message}.${field}`, text);
    lines = [];
  }
}
