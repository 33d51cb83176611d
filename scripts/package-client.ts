/**
 * Makes the client's archive self-contained. Every module of another workspace package that the client reaches moves into
 * that archive, under `internal/`. The other package's archive re-exports the module from there instead of keeping a copy,
 * so a project that installs both still has one `DomainError` class and one `Offset` type.
 */
import { basename, posix } from 'node:path';
import { readModule, type WorkspacePackage } from './package-manifest.ts';
import { defaultFileOf, reachableFiles, relativeSource } from './reachable.ts';

export const clientName = '@fleetmq/client';

/** The name of a workspace package other than the client in an import. The groups are the quote, package and subpath. */
const workspaceImport = /(?<=from |import\()(["'])(@fleetmq\/(?!client)[\w-]+)([^"']*)\1/g;

/** A source file, relative to its package's directory. */
export interface Module {
  readonly owner: WorkspacePackage;
  readonly file: string;
}

export class ClientContents {
  /** The client's own modules and those that it takes from other packages, by their path in its archive. */
  readonly modules = new Map<string, Module>();
  /** The third-party packages that these modules load, each with a workspace package that depends on it. */
  readonly libraries = new Map<string, WorkspacePackage>();
  readonly #packages: readonly WorkspacePackage[];

  /** Takes the client and its workspace dependencies, whose declarations `tsc -b` must have written. */
  constructor(packages: readonly WorkspacePackage[]) {
    this.#packages = packages;
    const add = (module: Module) => this.modules.set(pathOf(module), module);
    const client = this.#package(clientName);
    for (const file of reachableFiles(client.directory, client.manifest)) add({ owner: client, file });
    // Iterating over a Map also visits the entries that are added meanwhile.
    for (const { owner, file } of this.modules.values()) {
      // A declaration can import a type that the source only infers.
      const { source, declaration } = readModule(owner, file);
      const text = source + declaration;
      for (const [, , path, extension] of text.matchAll(relativeSource)) {
        add({ owner, file: posix.join(posix.dirname(file), `${path}.${extension}`) });
      }
      for (const [, , name = '', subpath = ''] of text.matchAll(workspaceImport)) add(this.#resolve(name, subpath));
      // Any quoted name counts, because addons are loaded through `createRequire`.
      for (const name of Object.keys({ ...owner.manifest.dependencies, ...owner.manifest.optionalDependencies })) {
        if (!name.startsWith('@fleetmq/') && new RegExp(`["']${name}["'/]`).test(text)) this.libraries.set(name, owner);
      }
    }
  }

  /** Replaces the imports of workspace packages in the module at `path` with relative paths inside the archive. */
  link(path: string, text: string): string {
    return text.replace(workspaceImport, (_, quote, name, subpath) => {
      const relative = posix.relative(posix.dirname(path), pathOf(this.#resolve(name, subpath)));
      return `${quote}${relative.startsWith('.') ? '' : './'}${relative}${quote}`;
    });
  }

  /**
   * Returns the text that replaces a module in its own package's archive, if the module has moved. Generated code and the
   * version check stay in both archives: they have no classes, and must load without the client.
   */
  reexportOf(module: Module): string | undefined {
    const path = pathOf(module);
    const stays = module.owner.manifest.name === '@fleetmq/gen' || path.endsWith('.cjs');
    if (stays || !this.modules.has(path)) return undefined;
    return `export * from '${clientName}/${path.replace(/\.ts$/, '')}';\n`;
  }

  #package(name: string): WorkspacePackage {
    const found = this.#packages.find(({ manifest }) => manifest.name === name);
    if (found === undefined) throw new Error(`the client imports ${name}, which is not among its dependencies`);
    return found;
  }

  #resolve(name: string, subpath: string): Module {
    const owner = this.#package(name);
    const { exports = {} } = owner.manifest;
    const target = exports[`.${subpath}`] ?? exports['./*'];
    if (target === undefined) throw new Error(`${name} does not export .${subpath}`);
    const file = defaultFileOf(target).replace('*', subpath.slice(1));
    return { owner, file: posix.normalize(file) };
  }
}

function pathOf({ owner, file }: Module): string {
  const path = file.replaceAll('\\', '/');
  return owner.manifest.name === clientName ? path : `internal/${basename(owner.directory)}/${path}`;
}
