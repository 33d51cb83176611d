import type { AccessToken, Identity } from '@fleetmq/client/web';
import { useState } from 'preact/hooks';
import { formatTime } from '../format.ts';
import { useClient } from '../state/client.ts';
import { Button, Field, Form, type FormValues } from '../ui/form.tsx';
import { Notice, Snippet } from '../ui/states.tsx';
import { GrantFields, grantsOf } from './grants.tsx';

export function TokensTab({ identity }: { identity: Identity }) {
  const client = useClient();
  const [grantCount, setGrantCount] = useState(1);
  const [issued, setIssued] = useState<AccessToken | undefined>(undefined);
  const suffixes = Array.from({ length: grantCount }, (_, index) => String(index));
  const create = async (values: FormValues) => {
    setIssued(undefined);
    const scope = suffixes.flatMap((suffix) => grantsOf(values, suffix));
    setIssued(await client.createToken({ scope, lifetimeMs: Number(values.text('minutes')) * 60_000 }));
  };
  const actions = (isBusy: boolean) => (
    <Button
      type="submit"
      kind="primary"
      disabled={identity.method === 'none'}
      needs={['CREATE', 'token', identity.principal.slice('User:'.length)]}
      isBusy={isBusy}
    >
      Create token
    </Button>
  );
  return (
    <section class="card padded narrow stack">
      <div>
        <h2>Create a scoped token</h2>
        <p class="muted">The token acts as you, and allows only what both these permissions and your ACLs allow.</p>
      </div>
      <Form onSubmit={create} actions={actions}>
        {suffixes.map((suffix) => (
          <GrantFields key={suffix} suffix={suffix} />
        ))}
        <div class="row">
          <Button icon="plus" onClick={() => setGrantCount(grantCount + 1)}>
            Add a permission
          </Button>
          {grantCount > 1 && <Button onClick={() => setGrantCount(grantCount - 1)}>Remove the last</Button>}
        </div>
        <Field label="Lifetime in minutes" name="minutes" type="number" min={1} defaultValue="15" required />
      </Form>
      {issued && (
        <>
          <Notice tone="good">
            The token is valid until {formatTime(issued.expiresAt.getTime()).slice(0, -4)}. Copy it now, because it is
            not shown again.
          </Notice>
          <Snippet label="the token" text={issued.token} />
        </>
      )}
    </section>
  );
}
