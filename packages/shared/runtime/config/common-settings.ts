/** The `log` and `schemas` sections, which are the same in every service. */
import { z } from 'zod';
import { logLevels } from '../ops/logger.ts';
import { setting } from './setting-types.ts';

export const logSettings = z.strictObject({
  level: z.enum(logLevels).default('info').describe('The lowest level of the lines that are logged.'),
});

export const schemaSettings = z
  .strictObject({
    'heap-bytes': setting
      .size({ default: '512 MiB', shrinksTo: '64 MiB', fullFrom: '768 MiB', min: '64 MiB', max: '4 GiB' })
      .describe('Heap of the child process that checks schemas and records. A check that exhausts it fails.'),
  })
  .prefault({});
