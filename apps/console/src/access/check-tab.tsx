import type { AclDecision } from '@fleetmq/client/web';
import { useState } from 'preact/hooks';
import { useClient } from '../state/client.ts';
import { Button, Field, Form, type FormValues } from '../ui/form.tsx';
import { Notice } from '../ui/states.tsx';
import { accessesOf, aclText, GrantFields, resourceText } from './grants.tsx';

export function CheckTab() {
  const { acls } = useClient().admin;
  const [decisions, setDecisions] = useState<(AclDecision & { what: string })[]>([]);
  const check = async (values: FormValues) => {
    const groups = values
      .text('groups')
      .split(',')
      .map((group) => group.trim())
      .filter(Boolean);
    const caller = { principal: values.text('principal'), groups, host: values.text('host') || undefined };
    const checks = accessesOf(values).map(async (access) => ({
      ...(await acls.check({ ...caller, ...access })),
      what: `${access.operation} ${resourceText(access)}`,
    }));
    setDecisions(await Promise.all(checks));
  };
  const actions = (isBusy: boolean) => (
    <Button type="submit" kind="primary" needs={['DESCRIBE', 'cluster']} isBusy={isBusy}>
      Check
    </Button>
  );
  return (
    <section class="card padded narrow stack">
      <h2>May this principal do that?</h2>
      <Form onSubmit={check} onInput={() => setDecisions([])} actions={actions}>
        <div class="fields">
          <Field label="Principal" name="principal" placeholder="User:alice" required />
          <Field label="OIDC groups" name="groups" placeholder="Group:a, Group:b" />
          <Field label="Host" name="host" placeholder="Any IP address" />
        </div>
        <GrantFields isPattern={false} />
      </Form>
      {decisions.map((decision) => (
        <Notice key={decision.what} tone={decision.allowed ? 'good' : 'danger'}>
          {decisions.length > 1 && `${decision.what}: `}
          <strong>{decision.allowed ? 'Allowed' : 'Denied'}</strong>
          {decision.decidedBy ? ` by the rule to ${aclText(decision.decidedBy)}.` : ', because no rule matches.'}
        </Notice>
      ))}
    </section>
  );
}
