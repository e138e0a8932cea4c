import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect } from "preact/hooks";

interface Props<Id extends string> {
  /** The accessible name of the tab list. */
  label: string;
  tabs: readonly { id: Id; label: string; count?: number }[];
  value: Id;
  onChange: (id: Id) => void;
  /** The content of the selected tab. */
  children: ComponentChildren;
}

export function Tabs<Id extends string>({ label, tabs, value, onChange, children }: Props<Id>) {
  const prefix = useId();
  // At phone width, the tab list scrolls sideways. The observer also runs once at the start.
  useLayoutEffect(() => {
    const tab = document.getElementById(`${prefix}-${value}`);
    const list = tab?.parentElement;
    if (!list) return;
    const observer = new ResizeObserver(() => {
      list.scrollLeft = tab.offsetLeft - list.offsetLeft - (list.clientWidth - tab.offsetWidth) / 2;
    });
    observer.observe(list);
    return () => observer.disconnect();
  }, [prefix, value]);
  const onKeyDown = (event: KeyboardEvent): void => {
    const current = tabs.findIndex((tab) => tab.id === value);
    const index = { ArrowLeft: current - 1, ArrowRight: (current + 1) % tabs.length, Home: 0, End: -1 }[event.key];
    const next = index === undefined ? undefined : tabs.at(index);
    if (!next) return;
    event.preventDefault();
    document.getElementById(`${prefix}-${next.id}`)?.focus();
    onChange(next.id);
  };
  return (
    <div class="tabs">
      <div role="tablist" aria-label={label} onKeyDown={onKeyDown}>
        {tabs.map((tab) => (
          <button
            key={tab.id}
            type="button"
            role="tab"
            id={`${prefix}-${tab.id}`}
            aria-selected={tab.id === value}
            aria-controls={`${prefix}-panel`}
            tabIndex={tab.id === value ? 0 : -1}
            onClick={() => onChange(tab.id)}
          >
            {tab.label}
            {tab.count !== undefined && <span class="count">{tab.count}</span>}
          </button>
        ))}
      </div>
      <div role="tabpanel" class="stack" id={`${prefix}-panel`} aria-labelledby={`${prefix}-${value}`}>
        {children}
      </div>
    </div>
  );
}
