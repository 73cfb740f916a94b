#include "tools/lease/page/page_style.hpp"

#include "core/base/format.hpp"
#include "support/text/html.hpp"

namespace lockstep::lease {

std::string_view page_style() {
    return R"(.answer { border-left: 6px solid var(--good); background: var(--good-ground); padding: 12px 16px; border-radius: 0 6px 6px 0; overflow-wrap: anywhere; }
.answer.bad { border-color: var(--bad); background: var(--bad-ground); }
.answer.open { border-color: var(--excused); background: var(--excused-ground); }
.answer p { max-width: 90ch; }
.answer .big { font-size: 20px; line-height: 1.35; font-weight: 600; margin-bottom: 4px; }
[hidden], .as-repriced, .repriced .as-simulated { display: none !important; }
.repriced .as-repriced { display: block !important; }
#prices { display: flex; flex-wrap: wrap; align-items: center; gap: 8px 24px; margin-top: 12px; }
#prices input, #prices select, #prices button { font: inherit; padding: 3px 6px; color: var(--ink); background: var(--ground); border: 1px solid var(--soft); border-radius: 4px; }
#prices input { width: 5em; }
#prices input:invalid { outline: 2px solid var(--bad); }
.warnings { margin-top: 10px; padding-left: 1.2em; font-size: 13.5px; color: var(--excused); }
.answer summary { font-size: 13.5px; color: var(--excused); cursor: pointer; }
details .warnings { margin-top: 0; }
.reasons { margin-top: 12px; font-size: 13.5px; }
.reasons p { max-width: none; }
.reasons .item { margin: 2px 0 0 1.2em; }
.reasons pre { margin-top: 10px; }
details.table summary { cursor: pointer; padding: 6px 0; }
#lost-time table { width: 100%; }
#lost-time th, #lost-time td { padding-top: 2px; padding-bottom: 2px; }
#lost-time tr[data-allowed="false"] { color: var(--soft); }
#lost-time tr.winner, #lost-time tr.winner th { background: var(--raised); font-weight: 700; }
#lost-time tr.winner th { box-shadow: inset 4px 0 0 var(--pick); }
#lost-time tr.winner .remark::before { content: "chosen "; }
.bars { width: 100%; min-width: 90px; text-align: left; }
.bars span { display: inline-block; height: 10px; background: var(--main); }
.doubt { font-weight: 600; }
.moved .pick, .moved .pick-halo, .moved .pick-text, .moved .leader, .moved tr.chosen .role, .repriced tr.unlisted { display: none; }
.moved tr.chosen, .moved tr.chosen th { background: var(--ground); box-shadow: none; font-weight: 400; }
.moved .setting.winner .dot { stroke: var(--pick); stroke-width: 10px; paint-order: stroke; }
.moved .setting.winner rect[class^="heat"] { stroke: var(--pick); stroke-width: 4px; }
.wants { list-style: none; padding: 0; margin-top: 10px; display: grid; gap: 3px; }
.wants li { display: grid; grid-template-columns: 1.4em minmax(0, 1fr); }
.sign { font-weight: 700; }
.yes { color: var(--good); } .no { color: var(--bad); } .unknown { color: var(--excused); }
.plots { display: grid; grid-template-columns: repeat(2, minmax(0, 1fr)); gap: 26px 30px; margin-top: 24px; }
figure h2 { border: 0; padding: 0; margin: 0 0 6px; font-size: 16px; }
figure svg { display: block; width: 100%; height: auto; }
figure > svg { max-width: 560px; }
figcaption { color: var(--soft); font-size: 13.5px; margin-top: 2px; max-width: 68ch; }
.broad { grid-column: 1 / -1; }
.scroll { overflow-x: auto; margin-bottom: 10px; }
:focus-visible { outline: 3px solid var(--main); outline-offset: 1px; }
table { border-collapse: separate; border-spacing: 0; font-size: 13.5px; font-variant-numeric: tabular-nums; white-space: nowrap; }
th, td { padding: 4px 9px 4px 0; text-align: right; border-bottom: 1px solid var(--grid); vertical-align: top; }
thead th { color: var(--soft); font-weight: 400; font-size: 13px; vertical-align: bottom; border-bottom-color: var(--line); }
thead th small { display: block; font-size: 12px; }
th.left, td.left { text-align: left; }
td.wrap { white-space: normal; overflow-wrap: anywhere; min-width: 18ch; max-width: 84ch; }
tbody th { font-weight: 400; text-align: left; }
th:first-child { position: sticky; left: 0; background: var(--ground); padding-left: 10px; }
.key { display: inline-block; min-width: 3.2em; text-align: right; font-weight: 650; }
.role { padding-left: 8px; }
tr.chosen th, tr.nearest th, tr.now th { font-weight: 700; }
tr.chosen, tr.nearest, tr.chosen th, tr.nearest th { background: var(--raised); }
tr.chosen th, tr.nearest th { box-shadow: inset 4px 0 0 var(--pick); }
tr.now th { box-shadow: inset 4px 0 0 var(--now); }
td strong { font-weight: 650; }
.soft { color: var(--soft); }
.meter { display: inline-block; width: 44px; height: 9px; vertical-align: baseline; }
.meter rect { fill: var(--main); }
pre { background: var(--raised); border: 1px solid var(--line); border-radius: 5px; padding: 10px 12px; font: 13px/1.45 ui-monospace, Consolas, "DejaVu Sans Mono", monospace; white-space: pre-wrap; overflow-wrap: anywhere; }
main p + p { margin-top: 6px; }
main p { max-width: 90ch; overflow-wrap: anywhere; }
@media (max-width: 800px) {
  body { padding: 0 12px 28px; }
  .plots { grid-template-columns: minmax(0, 1fr); }
  .answer .big { font-size: 18px; }
  .role { display: block; padding: 0; font-size: 12px; }
}
@media print {
  body { max-width: none; padding: 0; font-size: 11pt; }
  figure, tr, .answer { break-inside: avoid; }
  .scroll { overflow: visible; }
  table { font-size: 7pt; white-space: normal; }
  th, td, thead th { padding: 2px 4px 2px 0; font-size: 7pt; }
  th:first-child { position: static; }
  .answer, tr { print-color-adjust: exact; -webkit-print-color-adjust: exact; }
  svg { print-color-adjust: exact; -webkit-print-color-adjust: exact; }
}
)";
}

std::string page_head(std::string_view title) {
    return fmt::format(
        "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\"/>\n"
        "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"/>\n"
        "<title>{0}</title>\n<style>\n{1}{2}{3}{4}</style>\n</head>\n<body>\n<header>\n<h1>{0}</"
        "h1>\n",
        text::escaped(title), text::palette(), plot::plot_style(), text::page_basics(),
        page_style());
}

}  // namespace lockstep::lease
