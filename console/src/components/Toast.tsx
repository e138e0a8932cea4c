import type { ComponentChildren } from "preact";
import { toError } from "../lib/hooks";
import { Store, useStore } from "../lib/store";
import { Button } from "./Button";
import { Icon } from "./Icon";
import { Message } from "./Message";

interface Toast {
  id: number;
  message: ComponentChildren;
  failed: boolean;
}

const VISIBLE_MS = 5000;
const VISIBLE_MAX = 3;
const toasts = new Store<Toast[]>([]);
let nextId = 0;

function dismiss(id: number): void {
  toasts.set(toasts.get().filter((entry) => entry.id !== id));
}

function show(message: ComponentChildren, failed: boolean): number {
  toasts.set([...toasts.get().filter((entry) => entry.failed), { id: ++nextId, message, failed }].slice(-VISIBLE_MAX));
  return nextId;
}

/** Confirms a completed change. */
export function toast(message: ComponentChildren): void {
  const id = show(message, false);
  setTimeout(() => dismiss(id), VISIBLE_MS);
}

/** Reports a failure that has no form to appear in. It stays until it is dismissed. */
export function toastError(error: unknown): void {
  show(<Message text={toError(error).message} />, true);
}

export function Toasts() {
  return (
    <div class="toasts" role="status">
      {useStore(toasts).map(({ id, message, failed }) => (
        <div key={id} class={`toast tone-${failed ? "danger" : "success"}`}>
          <Icon name={failed ? "error" : "success"} size={18} />
          <p>{message}</p>
          <Button variant="ghost" small icon="close" label="Dismiss" onClick={() => dismiss(id)} />
        </div>
      ))}
    </div>
  );
}
