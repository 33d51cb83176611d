/**
 * Finds a file or directory that a server keeps using, although the links and the working directory through which it was configured may
 * be removed, as when a deployment tool prunes an old release. While the configured path exists it always wins, because Kubernetes and
 * certbot publish new files by repointing links.
 */
import { realpath } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join, sep } from 'node:path';
import { errnoOf } from './disk-errors.ts';

export class LinkedPath {
  readonly #given: string;
  /** Where the path last led: to an entry of a real directory, which may be a link, and from there to its target. */
  #last: readonly [entry: string, target: string] | undefined;

  /** Does no I/O, so call `locate` once while the links still exist. */
  constructor(path: string) {
    // `resolve` would remove a `..` that follows a link, and so change the path's meaning.
    this.#given = isAbsolute(path) ? path : process.cwd() + sep + path;
  }

  /** Resolves with the real path. If there is none, it resolves with the configured path, whose use then reports the cause. */
  async locate(): Promise<string> {
    for (const path of [this.#given, ...(this.#last ?? [])]) {
      try {
        const target = await realpath(path);
        if (target !== this.#last?.[1]) this.#last = [join(await realpath(dirname(path)), basename(path)), target];
        return target;
      } catch (error) {
        if (errnoOf(error) !== 'ENOENT' && errnoOf(error) !== 'ENOTDIR') break;
      }
    }
    return this.#given;
  }
}
