/** Checks files against the table from which the status of an erasure judges them. */
import { readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { kindOf, type Place } from '../../../services/broker/src/domain/erasure-status/file-kinds.ts';

/** Returns the files without a row. A directory such as `broker-1` is that node's data directory. */
export function filesWithoutRow(place: Place, directory: string): string[] {
  let entries = [];
  try {
    entries = readdirSync(directory, { recursive: true, withFileTypes: true });
  } catch (error) {
    if (error.code !== 'ENOENT') throw error;
    return error.path === directory ? [] : filesWithoutRow(place, directory);
  }
  const paths = entries
    .filter((entry) => !entry.isDirectory())
    .map(({ parentPath, name }) => relative(directory, join(parentPath, name)));
  return paths.filter((path) => {
    const [, role = place, inner = path] = /^(broker|controller|gateway)-\d+\/(.+)$/.exec(path) ?? [];
    return kindOf(role as Place, inner) === undefined;
  });
}
