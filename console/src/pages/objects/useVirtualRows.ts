// Renders only the rows of a long list that are in or near the visible area.
import type { RefObject } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

const OVERSCAN_ROWS = 8;

export interface VirtualRows {
  /** Attach to the scrolling element. Its CSS sets `--row-height`, in px. */
  viewport: RefObject<HTMLDivElement | null>;
  first: number;
  end: number;
  rowHeight: number;
  /** The number of rows that fit in the viewport. */
  pageRows: number;
}

export function useVirtualRows(count: number): VirtualRows {
  const viewport = useRef<HTMLDivElement>(null);
  const [view, setView] = useState({ top: 0, pageRows: 20, rowHeight: 40 });

  useLayoutEffect(() => {
    const element = viewport.current;
    if (!element) return;
    let rowHeight = 40;
    const update = () => {
      const top = Math.floor(element.scrollTop / rowHeight);
      const pageRows = Math.ceil(element.clientHeight / rowHeight);
      setView((old) =>
        old.top === top && old.pageRows === pageRows && old.rowHeight === rowHeight
          ? old
          : { top, pageRows, rowHeight },
      );
    };
    const measure = () => {
      rowHeight = parseFloat(getComputedStyle(element).getPropertyValue("--row-height")) || rowHeight;
      update();
    };
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    element.addEventListener("scroll", update, { passive: true });
    measure();
    return () => {
      observer.disconnect();
      element.removeEventListener("scroll", update);
    };
  }, []);

  const end = Math.min(count, view.top + view.pageRows + OVERSCAN_ROWS);
  const first = Math.max(0, Math.min(view.top, count - view.pageRows) - OVERSCAN_ROWS);
  return { viewport, first, end, rowHeight: view.rowHeight, pageRows: view.pageRows };
}
