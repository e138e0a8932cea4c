import { useState } from "preact/hooks";
import { can, currentUser } from "../../api/session";
import {
  Button,
  Card,
  Command,
  FormDialog,
  type Column,
  Loaded,
  LoadedTable,
  Name,
  NameLink,
  Notice,
  Page,
  Select,
  toast,
} from "../../components";
import { useLoad } from "../../lib/hooks";
import { navigate } from "../../lib/router";
import { accountOption, deleteEntity, getEntity, listEntities, listMemberships, membership, type Kind } from "./iam";
import { Keys } from "./Keys";
import { Permissions } from "./Permissions";
import { PolicyTester, useDecision } from "./PolicyTester";
import { entityHref, entityListHref, IamDialog, policyHref } from "./shared";

interface Props {
  kind: Kind;
  name: string;
}

/** A user or a group. */
export function EntityPage({ kind, name }: Props) {
  const entity = useLoad((signal) => getEntity(kind, name, signal), [kind, name]);
  const [isDeleting, setIsDeleting] = useState(false);
  const decision = useDecision({ user: name });
  const noun = kind.toLowerCase();
  // Deleting the session's key would end the session before the user is deleted.
  const mayDelete = entity.data && entity.data.arn !== currentUser().arn && can(`iam:Delete${kind}`);
  return (
    <Page
      title={name}
      parents={[{ label: `${kind}s`, href: entityListHref(kind) }]}
      description={
        entity.data && (
          <code>
            <Name value={entity.data.arn} />
          </code>
        )
      }
      actions={
        mayDelete && (
          <Button icon="trash" onClick={() => setIsDeleting(true)}>
            Delete {noun}
          </Button>
        )
      }
    >
      <Loaded resource={entity}>
        {({ boundary }) => (
          <div class="split">
            <div class="stack">
              {boundary && (
                <Notice>
                  <p>
                    A <a href={policyHref(boundary)}>permissions boundary</a> limits this user.
                  </p>
                </Notice>
              )}
              <Permissions kind={kind} name={name} onChange={decision.result.reload} />
              {kind === "User" && <Keys user={name} />}
            </div>
            <div class="stack">
              {kind === "User" && <PolicyTester decision={decision} />}
              <Memberships kind={kind} name={name} onChange={decision.result.reload} />
            </div>
          </div>
        )}
      </Loaded>
      {isDeleting && <DeleteEntityDialog kind={kind} name={name} onClose={() => setIsDeleting(false)} />}
    </Page>
  );
}

function DeleteEntityDialog({ kind, name, onClose }: Props & { onClose: () => void }) {
  const noun = kind.toLowerCase();
  const remove = async (): Promise<void> => {
    await deleteEntity(kind, name);
    toast(`Deleted the ${noun} ${name}`);
    navigate(entityListHref(kind));
  };
  return (
    <FormDialog
      title={`Delete ${noun} ${name}`}
      submitLabel={`Delete ${noun}`}
      danger
      onSubmit={remove}
      onClose={onClose}
    >
      <p>
        {kind === "User"
          ? "The user's access keys stop working immediately, and its inline policies are deleted. Buckets and objects are kept."
          : "The members lose the group's permissions, and its inline policies are deleted."}
      </p>
      {kind === "User" && <Command words={["predastore", "user", "rm", name, accountOption()]} />}
    </FormDialog>
  );
}

function Memberships({ kind, name, onChange }: Props & { onChange: () => void }) {
  const otherKind = kind === "User" ? "Group" : "User";
  const names = useLoad((signal) => listMemberships(kind, name, signal), [kind, name]);
  const [isAdding, setIsAdding] = useState(false);
  const [removing, setRemoving] = useState<string>();
  const close = (): void => {
    setIsAdding(false);
    setRemoving(undefined);
    names.reload();
    onChange();
  };
  const title = kind === "User" ? "Groups" : "Members";
  const addLabel = kind === "User" ? "Add to group" : "Add member";
  const removeButton = (other: string) =>
    can("iam:RemoveUserFromGroup") && (
      <Button small label={`Remove ${other}`} onClick={() => setRemoving(other)}>
        Remove
      </Button>
    );
  const columns: Column<string>[] = [
    { header: "Name", cell: (other) => <NameLink value={other} href={entityHref(otherKind, other)} /> },
    { header: "Actions", kind: "actions", cell: removeButton },
  ];
  const removal = removing === undefined ? undefined : membership(kind, name, removing);
  return (
    <Card
      title={title}
      flush
      actions={
        can("iam:AddUserToGroup") && (
          <Button small onClick={() => setIsAdding(true)}>
            {addLabel}
          </Button>
        )
      }
    >
      <LoadedTable
        label={title}
        resource={names}
        columns={columns}
        rowKey={(other) => other}
        empty={kind === "User" ? "The user is in no group." : "The group has no members."}
      />
      {isAdding && (
        <AddMembershipDialog {...{ kind, name }} title={addLabel} existing={names.data ?? []} onClose={close} />
      )}
      {removal && (
        <IamDialog
          title="Remove from group"
          danger
          action="RemoveUserFromGroup"
          parameters={removal}
          done={`Removed ${removal.UserName} from ${removal.GroupName}`}
          onClose={close}
        >
          <p>
            {removal.UserName} loses the permissions of {removal.GroupName}.
          </p>
        </IamDialog>
      )}
    </Card>
  );
}

interface AddProps extends Props {
  title: string;
  existing: string[];
  onClose: () => void;
}

function AddMembershipDialog({ kind, name, title, existing, onClose }: AddProps) {
  const otherKind = kind === "User" ? "Group" : "User";
  const all = useLoad((signal) => listEntities(otherKind, signal), [otherKind]);
  const options = all.data?.map((each) => each.name).filter((each) => !existing.includes(each)) ?? [];
  const [choice, setChoice] = useState<string>();
  const other = choice ?? options[0] ?? "";
  const parameters = membership(kind, name, other);
  return (
    <IamDialog
      {...{ title, parameters, onClose }}
      action="AddUserToGroup"
      disabled={!other}
      done={`Added ${parameters.UserName} to ${parameters.GroupName}`}
    >
      <Loaded resource={all}>
        {() =>
          other ? (
            <Select label={otherKind} options={options} value={other} onChange={setChoice} />
          ) : (
            <Notice>There is no other {otherKind.toLowerCase()}. Create one first.</Notice>
          )
        }
      </Loaded>
    </IamDialog>
  );
}
