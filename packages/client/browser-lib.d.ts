// The methods of ES2023 that all the supported browsers have. tsconfig.browser.json adds them to ES2022.
interface ReadonlyArray<T> {
  findLast(predicate: (value: T) => unknown): T | undefined;
  findLastIndex(predicate: (value: T) => unknown): number;
}
interface Array<T> {
  findLast(predicate: (value: T) => unknown): T | undefined;
  findLastIndex(predicate: (value: T) => unknown): number;
}
