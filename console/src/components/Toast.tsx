import type { ComponentChildren } from "preact";
import { toError } from "../lib/hooks";
import { Store, useStore } from "../lib/store";
import { Button } from "./Button";
import { Icon } from "./Icon";
import { Message } from "./Message";

interface Toast {
  id: number;
  message: ComponentChildren;
  tone: "success" | "warning" | "danger";
}

const VISIBLE_MS = 5000;
const VISIBLE_MAX = 3;
const toasts = new Store<Toast[]>([]);
let nextId = 0;

function dismiss(id: number): void {
  toasts.set(toasts.get().filter((entry) => entry.id !== id));
}

function show(message: ComponentChildren, tone: Toast["tone"]): number {
  const lasting = toasts.get().filter((entry) => entry.tone !== "success");
  toasts.set([...lasting, { id: ++nextId, message, tone }].slice(-VISIBLE_MAX));
  return nextId;
}

/** Confirms a completed change. */
export function toast(message: ComponentChildren): void {
  const id = show(message, "success");
  setTimeout(() => dismiss(id), VISIBLE_MS);
}

/** Reports a failure that has no form to appear in. It stays until it is dismissed. */
export function toastError(error: unknown): void {
  show(<Message text={toError(error).message} />, "danger");
}

/** Reports a side effect of a completed change. It stays until it is dismissed. */
export function toastWarning(text: string): void {
  show(<Message text={text} />, "warning");
}

export function Toasts() {
  return (
    <div class="toasts" role="status">
      {useStore(toasts).map(({ id, message, tone }) => (
        <div key={id} class={`toast tone-${tone}`}>
          <Icon name={tone === "danger" ? "error" : tone} size={18} />
          <p>{message}</p>
          <Button variant="ghost" small icon="close" label="Dismiss" onClick={() => dismiss(id)} />
        </div>
      ))}
    </div>
  );
}
