// The frame that the forms of all bucket settings share.
import type { ComponentChildren } from "preact";
import { Button, Card, Command, ErrorNotice, Loaded, toast } from "../../components";
import { type Resource, useAction } from "../../lib/hooks";
import type { Words } from "../../lib/shell";
import type { Can } from "./usePermissions";

export interface SettingProps {
  bucket: string;
  can: Can;
}

/** What a form gets: the stored value, and the call that loads it again after a change. */
export interface FormProps<Value> extends SettingProps {
  stored: Value;
  onSaved: () => void;
}

interface CardProps<Value> {
  title: string;
  description: string;
  resource: Resource<Value>;
  children: (stored: Value) => ComponentChildren;
}

export function SettingCard<Value>({ title, description, resource, children }: CardProps<Value>) {
  return (
    <Card title={title} description={description}>
      <Loaded resource={resource}>{children}</Loaded>
    </Card>
  );
}

interface Props {
  /** The accessible name, and the subject of the confirmation. */
  name: string;
  canSave: boolean;
  isChanged: boolean;
  commands: Words[];
  onSave: () => Promise<unknown>;
  onSaved: () => void;
  children: ComponentChildren;
}

/** Without the permission to save, the form only shows its values. */
export function SettingForm({ name, canSave, isChanged, commands, onSave, onSaved, children }: Props) {
  const save = useAction(async () => {
    await onSave();
    toast(`${name} saved`);
    onSaved();
  });
  const submit = (event: Event): void => {
    event.preventDefault();
    if (canSave && isChanged) save.run();
  };
  return (
    <form class="stack" aria-label={name} onSubmit={submit}>
      <fieldset class="stack" disabled={!canSave}>
        {children}
      </fieldset>
      {canSave && commands.length > 0 && <Command lines={commands} />}
      <ErrorNotice error={save.error} />
      {canSave && (
        <div class="row">
          <Button type="submit" variant="primary" busy={save.busy} disabled={!isChanged}>
            Save
          </Button>
        </div>
      )}
    </form>
  );
}

/** S3 replaces a setting as a whole, so saving an outdated copy would undo another client's change. */
export async function rejectIfChanged<Value>(load: () => Promise<Value>, stored: Value): Promise<void> {
  if (JSON.stringify(await load()) !== JSON.stringify(stored)) {
    throw new Error(
      "Another client changed this setting after the page was loaded. Reload the page and repeat your change.",
    );
  }
}
