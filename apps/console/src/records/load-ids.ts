/**
 * Names the load of a file, so that importing the file again resumes it. The ID is normally derived from the file's name. A
 * new import of that name needs another ID, which the browser remembers until the import is complete.
 */
import { gatewayUrl } from '../state/client.ts';

const storageKey = `fleetmq.imports ${gatewayUrl}`;
const unfinishedMax = 100;

export class LoadIds {
  readonly #derived: string;
  readonly #key: string;

  constructor(topic: string, file: File) {
    this.#derived = `console:${[...file.name].slice(-60).join('')}`;
    this.#key = `${topic} ${this.#derived}`;
  }

  get current(): string {
    return readUnfinished().get(this.#key) ?? this.#derived;
  }

  startNew(): void {
    const unfinished = readUnfinished();
    unfinished.delete(this.#key);
    const random = crypto.getRandomValues(new Uint32Array(4));
    unfinished.set(this.#key, `console-${random.join('-')}`);
    storeUnfinished(unfinished);
  }

  finish(): void {
    const unfinished = readUnfinished();
    if (unfinished.delete(this.#key)) storeUnfinished(unfinished);
  }
}

function readUnfinished(): Map<string, string> {
  return new Map(JSON.parse(localStorage.getItem(storageKey) ?? '[]'));
}

function storeUnfinished(unfinished: ReadonlyMap<string, string>): void {
  localStorage.setItem(storageKey, JSON.stringify([...unfinished].slice(-unfinishedMax)));
}
