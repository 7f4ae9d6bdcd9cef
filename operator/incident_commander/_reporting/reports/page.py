"""A report as one self-contained HTML file without scripts, with light, dark and print styles. Pure."""

from collections.abc import Iterator
from html import escape

from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.text.phrases import to_printable
from incident_commander._reporting.reports.document import (
    Bars,
    Block,
    Diff,
    Document,
    Items,
    Plot,
    Prose,
    Section,
    Table,
)
from incident_commander._reporting.reports.drawing import COLOURS, Stroke, lay_out_plot

_WIDTH, _HEIGHT = 900.0, 230.0
_MAX_TEXT_LENGTH = 4000
_STYLE = """
:root{color-scheme:light dark;--page:#fff;--text:#1f2328;--quiet:#59636e;--line:#d1d9e0;--soft:#f6f8fa;
--good:#1a7f37;--bad:#cf222e;--plain:#6e7781;--added:#dafbe1;--removed:#ffebe9}
@media(prefers-color-scheme:dark){:root{--page:#0d1117;--text:#e6edf3;--quiet:#9198a1;--line:#3d444d;--soft:#151b23;
--good:#3fb950;--bad:#f85149;--plain:#9198a1;--added:#12351f;--removed:#43191c}}
@media print{:root{color-scheme:light;--page:#fff;--text:#000;--quiet:#444;--line:#bbb;--soft:#f6f8fa;
--good:#1a7f37;--bad:#cf222e;--plain:#555;--added:#dafbe1;--removed:#ffebe9}}
*{box-sizing:border-box}
body{margin:0;background:var(--page);color:var(--text);font:16px/1.5 system-ui,sans-serif;overflow-wrap:anywhere}
main{max-width:960px;margin:0 auto;padding:32px 24px 64px}
h1{font-size:1.1rem;font-weight:600;color:var(--quiet);margin:0}
.verdict{font-size:1.9rem;line-height:1.25;font-weight:700;margin:4px 0 20px;padding-left:14px;border-left:6px solid}
.good{color:var(--good)}.bad{color:var(--bad)}.plain{color:var(--text)}
.figures{display:grid;grid-template-columns:repeat(auto-fit,minmax(190px,1fr));gap:12px;margin:0 0 20px}
.figures>div{background:var(--soft);border:1px solid var(--line);border-radius:8px;padding:12px 14px}
.figures b{display:block;font-size:1.5rem;line-height:1.2}
.figures small{color:var(--quiet);display:block}
dl{display:grid;grid-template-columns:max-content 1fr;gap:8px 16px;margin:0}
dt{font-weight:600;color:var(--quiet)}dd{margin:0}
h2{font-size:1.25rem;margin:36px 0 8px;padding-top:14px;border-top:1px solid var(--line)}
.scroll{overflow-x:auto}
table{border-collapse:collapse;width:100%;font-size:.9rem;margin:12px 0}
th{text-align:left;color:var(--quiet);font-weight:600}
th,td{padding:5px 12px 5px 0;vertical-align:top;border-bottom:1px solid var(--line);overflow-wrap:break-word}
td:not(:last-child){min-width:4.5em}
.numbers td:not(:first-child),.numbers th:not(:first-child){text-align:right;font-variant-numeric:tabular-nums}
ul{padding-left:22px}li{margin:6px 0}.todo{list-style:none;padding-left:0}.todo li::before{content:"☐ "}
code,pre{font:.85rem/1.5 ui-monospace,monospace}code{background:var(--soft);padding:1px 4px;border-radius:4px}
figure{margin:16px 0;break-inside:avoid}figcaption{font-weight:600;font-size:.9rem}
pre{border:1px solid var(--line);border-radius:6px;margin:6px 0 0;padding:6px 0;white-space:pre-wrap}
pre span{display:block;padding:0 10px;min-height:1.5em}
.added{background:var(--added)}.removed{background:var(--removed)}
svg{width:100%;height:auto;display:block}
svg text{font:12px system-ui,sans-serif;fill:var(--quiet)}
svg polyline{fill:none;stroke-width:1.8;stroke-linejoin:round}svg .grid{stroke:var(--line);stroke-width:1}
svg polyline.good{stroke:var(--good)}svg polyline.bad{stroke:var(--bad)}svg polyline.plain{stroke:var(--plain)}
svg polyline.good,svg polyline.bad,svg polyline.plain{stroke-width:1.3;stroke-dasharray:4 3}
svg text.good{fill:var(--good)}svg text.bad{fill:var(--bad)}svg text.plain{fill:var(--plain)}
.key{display:flex;flex-wrap:wrap;gap:2px 16px;font-size:.8rem;color:var(--quiet)}
.key i{display:inline-block;width:12px;height:3px;margin-right:5px;vertical-align:middle}
.bars td:nth-child(2){width:65%}
.bars i{display:block;height:14px;margin-top:4px;background:#0072b2;border-radius:2px}
footer{margin-top:40px;color:var(--quiet);font-size:.85rem}
@media print{body{font-size:11pt}main{max-width:none;padding:0}h2{break-after:avoid}tr{break-inside:avoid}
*{print-color-adjust:exact;-webkit-print-color-adjust:exact}}
@media(max-width:600px){dl{grid-template-columns:1fr;gap:2px}dd{margin-bottom:10px}.verdict{font-size:1.45rem}
table:not(.numbers) thead{display:none}table:not(.numbers) tr{display:block;border-bottom:1px solid var(--line)}
table:not(.numbers) td{display:inline-block;border:0;min-width:0;padding:3px 10px 3px 0}}
"""


def render_page(document: Document) -> str:
    """Render a redacted report as HTML."""
    return "".join(_render_document(redact(document)))


def _escape(value: object) -> str:
    """Escape HTML, control characters and bidirectional overrides in untrusted text."""
    return escape(to_printable(value, _MAX_TEXT_LENGTH))


def _render_document(document: Document) -> Iterator[str]:
    yield '<!doctype html>\n<html lang="en"><head><meta charset="utf-8">'
    yield '<meta name="viewport" content="width=device-width,initial-scale=1">'
    # Defence in depth: even if escaping fails, the page cannot load resources or run scripts.
    yield "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">"
    yield f"<title>{_escape(document.title)}: {_escape(document.verdict)}</title>"
    yield f"<style>{_STYLE}</style></head><body><main>\n"
    yield f'<h1>{_escape(document.title)}</h1><p class="verdict {document.tone}">{_escape(document.verdict)}</p>\n'
    if document.figures:
        yield '<div class="figures">'
        for figure in document.figures:
            yield (
                f"<div><b>{_escape(figure.value)}</b>{_escape(figure.meaning)}<small>{_escape(figure.basis)}</small></div>"
            )
        yield "</div>\n"
    yield "<dl>"
    yield from (f"<dt>{_escape(question)}</dt><dd>{_escape(answer)}</dd>" for question, answer in document.summary)
    yield "</dl>\n"
    for section in document.sections:
        yield from _render_section(section)
    yield f"<footer>{_escape(document.footer)}</footer></main></body></html>\n"


def _render_section(section: Section) -> Iterator[str]:
    yield f"<section><h2>{_escape(section.title)}</h2>\n"
    for block in section.blocks:
        yield from _render_block(block)
        yield "\n"
    yield "</section>\n"


def _render_block(block: Block) -> Iterator[str]:
    match block:
        case Prose():
            yield f"<p>{_escape(block.text)}</p>"
        case Items():
            yield '<ul class="todo">' if block.is_checklist else "<ul>"
            for line in block.lines:
                quotation = f": <code>{_escape(line.quote)}</code>" if line.quote else ""
                yield f"<li>{_escape(line.text)}{quotation}</li>"
            yield "</ul>"
        case Table():
            yield f'<div class="scroll"><table{" class=numbers" if block.numbers else ""}><thead><tr>'
            yield "".join(f"<th>{_escape(head)}</th>" for head in block.headers) + "</tr></thead><tbody>"
            yield from ("<tr>" + "".join(f"<td>{_escape(cell)}</td>" for cell in row) + "</tr>" for row in block.rows)
            yield "</tbody></table></div>"
        case Diff():
            yield f"<figure><figcaption>{_escape(block.title)}</figcaption><pre>"
            for mark, text in block.lines:
                kind = {"+": ' class="added"', "-": ' class="removed"'}.get(mark, "")
                yield f"<span{kind}>{mark or ' '} {_escape(text)}</span>"
            yield "</pre></figure>"
        case Plot():
            yield from _render_plot(block)
        case Bars():
            largest = max((amount for _, amount in block.bars), default=0) or 1
            yield f'<figure><figcaption>{_escape(block.title)}</figcaption><table class="bars numbers">'
            for name, amount in block.bars:
                bar = f'<i style="width:{amount / largest * 100:.1f}%"></i>'
                yield f"<tr><td>{_escape(name)}</td><td>{bar}</td><td>{amount:g}</td></tr>"
            yield "</table></figure>"


def _render_plot(plot: Plot) -> Iterator[str]:
    yield f'<figure><figcaption>{_escape(plot.title)}</figcaption><svg viewBox="0 0 {_WIDTH:g} {_HEIGHT:g}" role="img">'
    for part in lay_out_plot(plot, _WIDTH, _HEIGHT):
        if isinstance(part, Stroke):
            points = " ".join(f"{x:.1f},{y:.1f}" for x, y in part.points)
            colour = f'class="{part.role}"' if part.role else f'stroke="{COLOURS[part.series % len(COLOURS)]}"'
            yield f'<polyline {colour} points="{points}"/>'
        else:
            attributes = f'x="{part.x:.1f}" y="{part.y:.1f}" text-anchor="{part.anchor}" class="{part.role}"'
            yield f"<text {attributes}>{_escape(part.text)}</text>"
    yield '</svg><div class="key">'
    for number, (name, _) in enumerate(plot.series if len(plot.series) > 1 else ()):
        yield f'<span><i style="background:{COLOURS[number % len(COLOURS)]}"></i>{_escape(name)}</span>'
    yield "</div></figure>"
