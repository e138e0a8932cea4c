import { Fragment, type ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { clusterAlert } from "../api/status";
import { capitalize } from "../lib/format";
import { useStore } from "../lib/store";
import { Icon } from "./Icon";
import { Name, NameLink, visibleName } from "./Name";

interface PageProps {
  /** The heading, and the title of the browser tab. */
  title: string;
  description?: ComponentChildren;
  /** Links to the pages above this one. */
  parents?: { label: string; href: string }[];
  /** Badges next to the heading. */
  badges?: ComponentChildren;
  actions?: ComponentChildren;
  children: ComponentChildren;
}

export function Page({ title, description, parents, badges, actions, children }: PageProps) {
  const alert = useStore(clusterAlert);
  useEffect(() => {
    document.title = `${alert ? `⚠ ${capitalize(alert)} · ` : ""}${visibleName(title)} · Predastore`;
  }, [title, alert]);
  return (
    <div class="page">
      <div class="page-header">
        <div>
          {parents && (
            <nav class="breadcrumbs" aria-label="Breadcrumbs">
              {parents.map(({ label, href }) => (
                <Fragment key={href}>
                  <NameLink value={label} href={href} />
                  <Icon name="chevronRight" size={14} />
                </Fragment>
              ))}
            </nav>
          )}
          <div class="row">
            <h1>
              <Name value={title} />
            </h1>
            {badges}
          </div>
          {description && <p class="muted">{description}</p>}
        </div>
        {actions && <div class="row">{actions}</div>}
      </div>
      {children}
    </div>
  );
}

interface CardProps {
  title?: ComponentChildren;
  description?: ComponentChildren;
  actions?: ComponentChildren;
  /** Removes the padding, for a table. */
  flush?: boolean;
  children: ComponentChildren;
}

export function Card({ title, description, actions, flush, children }: CardProps) {
  return (
    <section class="card">
      {title && (
        <div class="card-header">
          <div>
            <h2>{title}</h2>
            {description && <p class="hint">{description}</p>}
          </div>
          {actions && <div class="row">{actions}</div>}
        </div>
      )}
      <div class={flush ? "card-flush" : "card-body stack"}>{children}</div>
    </section>
  );
}

/** Labelled values. Entries that are `false` are omitted. */
export function Facts({ items }: { items: ([string, ComponentChildren] | false)[] }) {
  return (
    <dl class="facts">
      {items.map(
        (item) =>
          item && (
            <div key={item[0]}>
              <dt>{item[0]}</dt>
              <dd>{item[1]}</dd>
            </div>
          ),
      )}
    </dl>
  );
}
