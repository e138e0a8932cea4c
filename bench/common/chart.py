"""Bar charts as SVG."""

import dataclasses
import html
from collections.abc import Iterator, Sequence

COLUMNS = 2
PANEL_WIDTH, LABEL_WIDTH, BAR_WIDTH, ROW_HEIGHT, MARGIN = 370, 85, 200, 22, 16


@dataclasses.dataclass(frozen=True)
class Panel:
    title: str
    values: dict[str, float]  # by label; the first is highlighted


def draw_panel(panel: Panel) -> Iterator[str]:
    yield f'<text y="13" font-weight="bold">{html.escape(panel.title)}</text>'
    largest = max(panel.values.values()) or 1
    for row, (label, value) in enumerate(panel.values.items(), 1):
        top, width = row * ROW_HEIGHT, round(BAR_WIDTH * value / largest)
        colour = "#3f51b5" if row == 1 else "#9aa3b2"
        yield f'<text y="{top + 13}">{html.escape(label)}</text>'
        yield f'<rect x="{LABEL_WIDTH}" y="{top}" width="{width}" height="16" fill="{colour}"/>'
        yield f'<text x="{LABEL_WIDTH + width + 6}" y="{top + 13}">{value:,.0f}</text>'


def draw(panels: Sequence[Panel]) -> str:
    """Each panel has its own scale from zero. The background keeps it legible on dark pages."""
    panel_height = ROW_HEIGHT * (1 + max(len(panel.values) for panel in panels)) + MARGIN
    rows = (len(panels) + COLUMNS - 1) // COLUMNS
    width, height = MARGIN + COLUMNS * PANEL_WIDTH, MARGIN + rows * panel_height
    lines = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}"'
             f' viewBox="0 0 {width} {height}" font-family="sans-serif" font-size="13">',
             '<rect width="100%" height="100%" fill="white"/>']
    for number, panel in enumerate(panels):
        row, column = divmod(number, COLUMNS)
        left, top = MARGIN + column * PANEL_WIDTH, MARGIN + row * panel_height
        lines += [f'<g transform="translate({left} {top})">', *draw_panel(panel), "</g>"]
    return "\n".join([*lines, "</svg>", ""])
