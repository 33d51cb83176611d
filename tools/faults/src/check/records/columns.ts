/** Columnar storage for numbers, so that a history of millions of records fits in plain numeric arrays. */
import { assert } from '@fleetmq/shared';

type Cells = Float64Array<ArrayBuffer> | Uint32Array<ArrayBuffer> | Uint8Array<ArrayBuffer>;

/** Grows by doubling. */
export class Column<Kind extends Cells = Cells> {
  readonly #create: new (
    length: number,
  ) => Kind;
  #cells: Kind;
  #length = 0;

  constructor(create: new (length: number) => Kind) {
    this.#create = create;
    this.#cells = new create(1024);
  }

  get length(): number {
    return this.#length;
  }

  /** Appends a value and returns its row. */
  push(value: number): number {
    if (this.#length === this.#cells.length) {
      const larger = new this.#create(this.#length * 2);
      larger.set(this.#cells);
      this.#cells = larger;
    }
    this.#cells[this.#length] = value;
    return this.#length++;
  }

  at(row: number): number {
    assert(row >= 0 && row < this.#length, 'a row that does not exist');
    return this.#cells[row] as number;
  }

  set(row: number, value: number): void {
    assert(row >= 0 && row < this.#length, 'a row that does not exist');
    this.#cells[row] = value;
  }
}

export const floats = (): Column<Float64Array<ArrayBuffer>> => new Column(Float64Array);
export const integers = (): Column<Uint32Array<ArrayBuffer>> => new Column(Uint32Array);
export const bytes = (): Column<Uint8Array<ArrayBuffer>> => new Column(Uint8Array);

/** The null row reference in integer columns. */
export const none = 0xffff_ffff;
