/** The libraries of the outbox guide's recipes. prepare-orms.ts downloads them. */
import { join } from 'node:path';
import { cache } from './user.ts';

export const ormDirectory = join(cache, 'test-orms');

export const ormLibraries = [
  '@prisma/adapter-pg@7.10.1',
  '@prisma/client@7.10.1',
  '@prisma/orm-postgres@8.1.0',
  '@types/pg@8.23.1',
  'drizzle-kit@0.31.11',
  'drizzle-orm@0.45.4',
  'kysely@0.29.10',
  'pg@8.23.1',
  'prisma@7.10.1',
  // Prisma 7 migrates with a binary that is not on npm. Prisma 6 also has that engine as WebAssembly, which can apply
  // migrations but not compare schemas.
  'prisma-6@npm:prisma@6.19.3',
  'typeorm@1.1.4',
  'typescript@7.1.2',
];
