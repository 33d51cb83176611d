import { useIsSecured } from '../session/session.ts';
import { gatewayUrl } from '../state/client.ts';
import { useIsAllowed } from '../state/permissions.ts';
import { Empty, Loading, NoneVisible, Snippet } from '../ui/states.tsx';
import { useTopicSchema } from './topic-schema.tsx';

/** Shows how to send a first record to an empty topic or, without `topic`, to an empty cluster. */
export function FirstRecord({ topic }: { topic?: string }) {
  const isSecured = useIsSecured();
  const { schema } = useTopicSchema();
  const isAllowed = useIsAllowed(topic === undefined ? ['DESCRIBE', 'topic', '*'] : ['WRITE', 'topic', topic]);
  if (isAllowed === undefined) return <Loading />;
  if (!isAllowed)
    return topic === undefined ? <NoneVisible things="topics" resource="them" /> : <Empty title="No records yet" />;
  const name = topic ?? 'greetings';
  const commands = [
    `export FLEETMQ_URL=${gatewayUrl}`,
    ...(topic === undefined ? [`fleetmq topic create ${name}`] : []),
    ...(schema
      ? [`fleetmq schema get ${name}`, `fleetmq produce ${name} --json-values --file value.json`]
      : [`echo '{"hello": "world"}' | fleetmq produce ${name}`]),
  ];
  return (
    <Empty title={topic === undefined ? 'No topics yet' : 'No records yet'}>
      <p>
        {topic === undefined ? 'Create a topic' : 'Choose Produce or Import'}, or send a first record from a terminal:
      </p>
      <Snippet label="the commands" text={commands.join('\n')} />
      {isSecured && (
        <p>
          The terminal needs its own login: see <code>fleetmq login --help</code>.
        </p>
      )}
    </Empty>
  );
}
