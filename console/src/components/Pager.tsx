import { formatCount } from "../lib/format";
import { Button } from "./Button";

interface Props {
  /** Starts at 0. */
  page: number;
  /** If the number of pages is unknown, pass `hasNext` instead. */
  pages?: number;
  hasNext?: boolean;
  onChange: (page: number) => void;
}

export function Pager({ page, pages, hasNext = page + 1 < (pages ?? 0), onChange }: Props) {
  if (page === 0 && !hasNext) return null;
  return (
    <>
      <Button small icon="chevronLeft" label="Previous page" disabled={page === 0} onClick={() => onChange(page - 1)} />
      <span class="hint">
        Page {formatCount(page + 1)}
        {pages !== undefined && ` of ${formatCount(pages)}`}
      </span>
      <Button small icon="chevronRight" label="Next page" disabled={!hasNext} onClick={() => onChange(page + 1)} />
    </>
  );
}
