import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef } from "preact/hooks";
import { useAction } from "../lib/hooks";
import { Button } from "./Button";
import { ErrorNotice } from "./States";

interface DialogProps {
  title: ComponentChildren;
  wide?: boolean;
  onClose: () => void;
  children: ComponentChildren;
}

/** A modal dialog that is open while it is mounted. The browser traps the focus and handles Escape. */
export function Dialog(
  props: DialogProps & { footer?: ComponentChildren; onSubmit?: () => void; onEdit?: () => void },
) {
  const ref = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    // Closing before removal returns the focus to the control that opened the dialog.
    return () => dialog?.close();
  }, []);
  // In a long form, an error would otherwise appear below the visible area.
  const shownAlert = useRef<Element | null | undefined>(undefined);
  useLayoutEffect(() => {
    const alert = ref.current?.querySelector(".dialog-body > [role=alert]");
    if (alert !== shownAlert.current) alert?.scrollIntoView({ block: "nearest" });
    shownAlert.current = alert;
  });
  const submit = (event: Event): void => {
    event.preventDefault();
    event.stopPropagation();
    props.onSubmit?.();
  };
  const cancel = (event: Event): void => {
    // A file input also sends `cancel`.
    if (event.target === ref.current) props.onClose();
  };
  return (
    <dialog ref={ref} class={props.wide ? "dialog wide" : "dialog"} aria-labelledby={titleId} onCancel={cancel}>
      <form onSubmit={submit} onBeforeInput={props.onEdit} onChange={props.onEdit}>
        <h2 id={titleId}>{props.title}</h2>
        <div class="dialog-body stack">{props.children}</div>
        <div class="dialog-footer">{props.footer ?? <Button onClick={props.onClose}>Close</Button>}</div>
      </form>
    </dialog>
  );
}

interface FormDialogProps extends DialogProps {
  submitLabel: string;
  /** For a dialog whose action is itself called "Cancel". */
  closeLabel?: string;
  danger?: boolean;
  disabled?: boolean;
  /** The dialog closes if this succeeds, and shows the error if it fails. */
  onSubmit: () => Promise<unknown>;
}

/** A form or a confirmation. */
export function FormDialog(props: FormDialogProps) {
  const { submitLabel, closeLabel = "Cancel", danger, disabled, onSubmit, children, ...dialog } = props;
  const action = useAction(() => onSubmit().then(dialog.onClose));
  const footer = (
    <>
      <Button onClick={dialog.onClose}>{closeLabel}</Button>
      <Button type="submit" variant={danger ? "danger" : "primary"} busy={action.busy} disabled={disabled}>
        {submitLabel}
      </Button>
    </>
  );
  return (
    <Dialog {...dialog} footer={footer} onSubmit={action.run} onEdit={action.clearError}>
      {children}
      <ErrorNotice error={action.error} />
    </Dialog>
  );
}
