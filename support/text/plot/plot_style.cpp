#include "support/text/plot/plot_style.hpp"

namespace lockstep::plot {

std::string_view plot_style() {
    return R"(.plot { font: 14px system-ui, -apple-system, "Segoe UI", Roboto, sans-serif; }
.plot text { fill: var(--ink); font-variant-numeric: tabular-nums; }
.plot .ground { fill: var(--ground); }
.plot .band { fill: var(--band); }
.plot .grid { stroke: var(--grid); fill: none; }
.plot .axis { stroke: var(--soft); fill: none; }
.plot .tick { fill: var(--soft); }
.plot .title { fill: var(--ink); }
.plot .end { text-anchor: end; }
.plot .mid { text-anchor: middle; }
.plot .label { paint-order: stroke; stroke: var(--ground); stroke-width: 4px; stroke-linejoin: round; }
.plot .strong { font-weight: 700; }
.plot .known-text { fill: var(--soft); }
.plot .now-text { fill: var(--now); }
.plot .line-text { fill: var(--main); }
.plot .want-text { fill: var(--want); }
.plot .leader { stroke: var(--soft); stroke-width: .8; }
.plot .series { stroke: var(--main); stroke-width: 1.4; fill: none; stroke-linejoin: round; }
.plot .second { stroke: var(--main-soft); stroke-width: 1.4; fill: none; stroke-linejoin: round; }
.plot .graceful { stroke: var(--soft); stroke-width: 1.6; stroke-dasharray: 6 4; fill: none; }
.plot .worst { stroke: var(--soft); stroke-width: 2; }
.plot .dot { fill: var(--main); stroke: var(--ground); stroke-width: 1; }
.plot .dot2 { fill: var(--main); }
.plot .sim { fill: var(--main-soft); }
.plot .whisker { stroke: var(--soft); stroke-width: 1; }
.plot .arrow { fill: var(--soft); }
.plot .known { fill: var(--ground); stroke: var(--soft); stroke-width: 2; }
.plot .now { fill: var(--ground); stroke: var(--now); stroke-width: 2.4; stroke-linejoin: round; }
.plot .pick { fill: none; stroke: var(--pick); stroke-width: 2.4; }
.plot .pick-halo { fill: none; stroke: var(--ground); stroke-width: 6; }
.plot .want { stroke: var(--want); stroke-width: 1.6; stroke-dasharray: 9 4 2 4; }
.plot .limit { stroke: var(--pick); stroke-width: 2; }
.plot .limit-soft { stroke: var(--pick); stroke-width: 1.6; stroke-dasharray: 5 4; }
.plot .bar { fill: var(--main-soft); }
.plot .bar.endless { fill: none; stroke: var(--main-soft); stroke-dasharray: 4 3; }
.plot .longest { fill: var(--ink); }
.plot .empty { fill: none; stroke: var(--grid); }
.plot .heat0 { fill: var(--heat0); } .plot .heat1 { fill: var(--heat1); } .plot .heat2 { fill: var(--heat2); }
.plot .heat3 { fill: var(--heat3); } .plot .heat4 { fill: var(--heat4); } .plot .heat5 { fill: var(--heat5); }
.plot .on0, .plot .on1, .plot .on2, .plot .on3 { fill: var(--on-low); } .plot .on4, .plot .on5 { fill: var(--on-high); }
)";
}

}  // namespace lockstep::plot
