/** Finds the differences between what two servers returned for the same requests. */
import { normalize } from './normalize.ts';

export interface Step {
  /** The name of an API or of an observed value, or "failure" if the case threw. */
  readonly api: string;
  readonly version?: number;
  readonly request?: unknown;
  response: unknown;
}

export interface Transcript {
  readonly cases: Map<string, Step[]>;
  readonly aliases: Map<unknown, string>;
}

export interface Difference {
  readonly case: string;
  readonly api: string;
  readonly path: string;
  readonly kafka: string;
  readonly fleetmq: string;
  /** The steps of the case against FleetMQ, up to the one that differs. */
  readonly steps: readonly Step[];
}

const readOnly = /^(Describe|List|Fetch|OffsetFetch|Metadata|Heartbeat)/;

export function* compare(kafka: Transcript, fleetmq: Transcript): Generator<Difference> {
  for (const name of new Set([...kafka.cases.keys(), ...fleetmq.cases.keys()])) {
    const [expected, actual] = [kafka.cases.get(name) ?? [], fleetmq.cases.get(name) ?? []];
    for (let index = 0; index < Math.max(expected.length, actual.length); index++) {
      const [left, right] = [expected[index], actual[index]];
      const where = { case: name, steps: actual.slice(0, index + 1) };
      if (left?.api !== right?.api || left.api === 'failure') {
        const describe = (step) => (step?.api === 'failure' ? step.response : (step?.api ?? 'absent'));
        yield { ...where, api: 'failure', path: '', kafka: describe(left), fleetmq: describe(right) };
        break;
      }
      const found = [...walk(normalize(left.response, kafka.aliases), normalize(right.response, fleetmq.aliases), '')];
      for (const difference of found) yield { ...where, api: left.api, ...difference };
      // After a change that only one server made, the rest of the case would differ as a consequence.
      if (!readOnly.test(left.api) && found.some((each) => [each.kafka, each.fleetmq].includes('NONE'))) break;
    }
  }
}

function* walk(left, right, path: string) {
  if (typeof left !== 'object' || typeof right !== 'object' || left.error !== right.error) {
    const describe = (value) => (typeof value === 'object' ? (value.error ?? 'NONE') : (value ?? 'absent'));
    if (left !== right) yield { path, kafka: describe(left), fleetmq: describe(right) };
    return;
  }
  for (const key of Object.keys({ ...left, ...right })) {
    yield* walk(left[key], right[key], path === '' || key.startsWith('[') ? path + key : `${path}.${key}`);
  }
}
