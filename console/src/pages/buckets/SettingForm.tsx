// The frame that the forms of all bucket settings share.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Button, Card, Command, ErrorNotice, FormDialog, Loaded, Notice, toast } from "../../components";
import { type Resource, useAction } from "../../lib/hooks";
import type { Words } from "../../lib/shell";
import type { Can } from "./usePermissions";

export interface SettingProps {
  bucket: string;
  can: Can;
  /** Called after a change that can make the bucket public or private. */
  onAccessChange?: () => void;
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
  /** The risk of the change. The form shows it, and saves only after a confirmation. */
  warning?: string;
  onSave: () => Promise<unknown>;
  onSaved: () => void;
  children: ComponentChildren;
}

/** Without the permission to save, the form only shows its values. */
export function SettingForm({ name, canSave, isChanged, commands, warning, onSave, onSaved, children }: Props) {
  const [isConfirming, setConfirming] = useState(false);
  const store = async (): Promise<void> => {
    await onSave();
    toast(`${name} saved`);
    onSaved();
  };
  const save = useAction(store);
  const submit = (event: Event): void => {
    event.preventDefault();
    if (!canSave || !isChanged) return;
    save.clearError();
    if (warning) setConfirming(true);
    else save.run();
  };
  return (
    <>
      <form class="stack" aria-label={name} onSubmit={submit}>
        <fieldset class="stack" disabled={!canSave}>
          {children}
        </fieldset>
        {warning && <Notice tone="warning">{warning}</Notice>}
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
      {isConfirming && (
        <FormDialog
          title={`Change the ${name.toLowerCase()}?`}
          submitLabel="Save anyway"
          danger
          onSubmit={store}
          onClose={() => setConfirming(false)}
        >
          <p>{warning}</p>
        </FormDialog>
      )}
    </>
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
