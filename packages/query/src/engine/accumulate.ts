/** Adds one record's value to the state of an aggregate function. */
import { hash } from 'node:crypto';
import { type Accumulator, type AggregateFunction, addExtreme, addNumber, addValue } from '../aggregates.ts';
import { toJson, toScalar } from './json.ts';

/** `value` is not null. Throws if the function cannot use it. */
export function accumulate(accumulator: Accumulator, name: AggregateFunction, value: unknown): void {
  switch (name) {
    case 'count':
      accumulator.count++;
      break;
    case 'count_distinct':
      addValue(accumulator, toJson(value));
      break;
    case 'approx_count_distinct':
      addValue(accumulator, Number.parseInt(hash('sha256', toJson(value)).slice(0, 13), 16) / 2 ** 52);
      break;
    case 'min':
    case 'max': {
      const scalar = toScalar(value);
      if (scalar === undefined) throw new Error(`${name}() cannot compare lists or maps`);
      addExtreme(accumulator, name, scalar);
      break;
    }
    case 'sum':
    case 'avg':
      addNumber(accumulator, numberOf(name, value));
      break;
    default: {
      const number = Number(numberOf(name, value));
      if (!Number.isFinite(number)) throw new Error(`${name}() needs finite numbers, not ${number}`);
      addValue(accumulator, name === 'approx_percentile' ? Number(number.toPrecision(3)) : number);
    }
  }
}

function numberOf(name: AggregateFunction, value: unknown): number | bigint {
  const scalar = toScalar(value);
  if (typeof scalar === 'number' || typeof scalar === 'bigint') return scalar;
  throw new Error(`${name}() needs numbers: convert text with double(x) or int(x)`);
}
