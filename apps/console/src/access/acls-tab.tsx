import type { AclListing } from '@fleetmq/client/web';
import { useClient } from '../state/client.ts';
import { useResource } from '../state/resource.ts';
import { href, useParam } from '../state/route.ts';
import { type Closable, FormDialog, useDialog } from '../ui/dialog.tsx';
import { Button, Field, type FormValues, SearchBox, Select, useSearch } from '../ui/form.tsx';
import { IconButton } from '../ui/icon.tsx';
import { Badge, Card } from '../ui/layout.tsx';
import { Empty, Loaded, Notice } from '../ui/states.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { aclText, GrantFields, grantsOf, resourceText } from './grants.tsx';
import { useLockout } from './lockout.tsx';

export function AclsTab() {
  const acls = useResource('acls', ({ admin }, signal) => admin.acls.list({ signal }), 10_000);
  const matches = useSearch();
  const user = useParam('user');
  const isShown = (acl: AclListing): boolean =>
    matches(aclText(acl)) && (user === '' || acl.principal === `User:${user}`);
  const longestOperation = (acls.value ?? []).reduce(
    (longest, { operation }) => Math.max(longest, operation.length),
    8,
  );
  const [dialog, open] = useDialog();
  const remove = (acl: AclListing) => open((onClose) => <DeleteAclDialog acl={acl} onClose={onClose} />);
  const columns: Column<AclListing>[] = [
    {
      title: 'Principal',
      cell: ({ principal }) => <span title={principal}>{principal}</span>,
      sortBy: ({ principal }) => principal,
    },
    {
      title: 'Effect',
      width: 5.5,
      cell: ({ allow }) => <Badge tone={allow ? 'good' : 'danger'}>{allow ? 'Allow' : 'Deny'}</Badge>,
    },
    {
      title: 'Operation',
      width: 1.5 + 0.65 * longestOperation,
      cell: ({ operation }) => operation,
      sortBy: ({ operation }) => operation,
    },
    {
      title: 'Resource',
      cell: (acl) => <span title={resourceText(acl)}>{resourceText(acl)}</span>,
      sortBy: resourceText,
    },
    { title: 'Host', width: 9, isMinor: true, cell: ({ host }) => (host === '*' ? 'Any' : host) },
    {
      title: 'Delete',
      kind: 'actions',
      width: 3.5,
      cell: (acl) => (
        <IconButton
          icon="trash"
          needs={['ALTER', 'cluster']}
          label={`Delete the rule to ${aclText(acl)}`}
          onClick={() => remove(acl)}
        />
      ),
    },
  ];
  return (
    <>
      <div class="row spread">
        <SearchBox label="Search ACLs" />
        <Button
          kind="primary"
          icon="plus"
          needs={['ALTER', 'cluster']}
          onClick={() => open((onClose) => <CreateAclDialog onClose={onClose} />)}
        >
          Add ACL
        </Button>
      </div>
      {user !== '' && (
        <Notice>
          These rules name the user {user}. Rules for groups and for everyone may also apply.{' '}
          <a href={href(['access', 'acls'])}>Show all rules</a>
        </Notice>
      )}
      <Card>
        <Loaded resource={acls}>
          {(rows) => (
            <Table
              label="ACLs"
              columns={columns}
              rows={rows.filter(isShown)}
              keyOf={(acl) => JSON.stringify(acl)}
              empty={<Empty icon="access" title={rows.length === 0 ? 'No ACLs yet' : 'No ACL matches the search'} />}
            />
          )}
        </Loaded>
      </Card>
      {dialog}
    </>
  );
}

function CreateAclDialog({ onClose }: Closable) {
  const { acls } = useClient().admin;
  const [lockout, guarded] = useLockout();
  const create = async (values: FormValues) => {
    const allow = values.text('effect') === 'Allow';
    const rule = { principal: values.text('principal'), host: values.text('host') || '*', allow };
    const grants = grantsOf(values);
    const rules = grants.map((grant) => ({ ...rule, ...grant }));
    await guarded(values, (options) => acls.create(rules, options));
    return grants.length === 1 ? 'Added the ACL.' : `Added ${grants.length} ACLs.`;
  };
  return (
    <FormDialog title="Add an ACL" action="Add" onSubmit={create} onClose={onClose}>
      <Field label="Principal" name="principal" required hint="User:NAME, Group:NAME, or User:* for everyone" />
      <GrantFields />
      <div class="fields">
        <Select label="Effect" name="effect" options={['Allow', 'Deny']} hint="A deny rule wins, also against you." />
        <Field label="Host" name="host" placeholder="Any IP address" />
      </div>
      {lockout}
    </FormDialog>
  );
}

function DeleteAclDialog({ acl, onClose }: Closable & { acl: AclListing }) {
  const { acls } = useClient().admin;
  const [lockout, guarded] = useLockout();
  const remove = async (values: FormValues) => {
    await guarded(values, (options) => acls.delete(acl, options));
    return 'Deleted the ACL.';
  };
  return (
    <FormDialog title="Delete this ACL?" action="Delete ACL" isDestructive onSubmit={remove} onClose={onClose}>
      <p>
        This deletes the rule to <strong>{aclText(acl)}</strong>.{' '}
        {acl.allow ? 'Clients that depend on it fail at once.' : 'Any allow rules that it overrides apply at once.'}
      </p>
      {lockout}
    </FormDialog>
  );
}
