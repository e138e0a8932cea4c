import type { ComponentChildren } from "preact";
import type { Resource } from "../lib/hooks";
import { TONE_ICONS, type Tone } from "./Badge";
import { Button } from "./Button";
import { Icon, type IconName } from "./Icon";
import { Message } from "./Message";

interface EmptyProps {
  icon: IconName;
  title: string;
  children?: ComponentChildren;
  action?: ComponentChildren;
}

export function Empty({ icon, title, children, action }: EmptyProps) {
  return (
    <div class="empty">
      <span class="empty-icon">
        <Icon name={icon} size={22} />
      </span>
      <p class="empty-title">{title}</p>
      {children && <div class="muted">{children}</div>}
      {action && <div class="row">{action}</div>}
    </div>
  );
}

export function Loading({ label = "Loading" }: { label?: string }) {
  return (
    <div class="loading" role="status">
      <span class="spinner" />
      {label}…
    </div>
  );
}

/** Replaces content that failed to load. */
export function ErrorState({ error, onRetry }: { error: Error; onRetry?: () => void }) {
  const denied = "status" in error && error.status === 403;
  return (
    <div role="alert">
      <Empty
        icon={denied ? "lock" : "warning"}
        title={denied ? "Access denied" : "Failed to load"}
        action={
          onRetry &&
          !denied && (
            <Button icon="refresh" onClick={onRetry}>
              Try again
            </Button>
          )
        }
      >
        <Message text={error.message} />
      </Empty>
    </div>
  );
}

interface LoadedProps<T> {
  resource: Pick<Resource<T>, "data" | "error" | "reload">;
  children: (data: T) => ComponentChildren;
}

/** Shows the loading state, the error state, or the content of a resource. */
export function Loaded<T>({ resource, children }: LoadedProps<T>) {
  if (resource.data !== undefined) return <>{children(resource.data)}</>;
  return resource.error ? <ErrorState error={resource.error} onRetry={resource.reload} /> : <Loading />;
}

interface NoticeProps {
  tone?: Tone;
  title?: string;
  children?: ComponentChildren;
}

export function Notice({ tone = "info", title, children }: NoticeProps) {
  return (
    <div class={`notice tone-${tone}`} role={tone === "danger" ? "alert" : undefined}>
      <Icon name={TONE_ICONS[tone]} size={18} />
      <div>
        {title && <p class="strong">{title}</p>}
        {children}
      </div>
    </div>
  );
}

/** The error of a form, if it has one. */
export function ErrorNotice({ error }: { error: Error | undefined }) {
  return error ? (
    <Notice tone="danger">
      <Message text={error.message} />
    </Notice>
  ) : null;
}
