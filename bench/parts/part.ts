/** The options that each part of a suite receives. */
export interface PartOptions {
  /** The part's own directory, on a real disk. */
  readonly folder: string;
  readonly runs: number;
  readonly scale: number;
}
