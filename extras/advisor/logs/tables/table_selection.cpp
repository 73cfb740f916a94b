#include "extras/advisor/logs/tables/table_selection.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/advisor/logs/tables/table_columns.hpp"
#include "support/input/words.hpp"
#include "support/text/text.hpp"

#include <algorithm>

namespace lockstep::logs::table {

bool Selection::selects(const Row& row) const {
    return std::ranges::all_of(conditions, [&row](const Condition& one) {
        return (std::ranges::contains(one.values, folded(row[one.column]))) != one.negated;
    });
}

bool Selection::decides(std::size_t column) const {
    return all || std::ranges::contains(conditions, column, &Condition::column);
}

std::string Selection::only_value() const {
    for (const Condition& one : conditions)
        if (!one.negated && one.values.size() == 1) return one.values.front();
    return "";
}

Result<Selection> selection_of(const Layout& layout, const ReadOptions& options) {
    Selection made;
    for (const std::string& text : options.where) {
        if (text == "all") {
            made.all = true;
            continue;
        }
        const std::size_t sign = text.find('=');
        if (sign == 0 || sign == std::string::npos)
            return Error{
                fmt::format("--where: found '{}'; expected COLUMN=VALUE, COLUMN!=VALUE or all",
                            text::printable(text)),
                "", 0, 0};
        const bool negated = text[sign - 1] == '!';
        const std::string name(input::trimmed(text.substr(0, negated ? sign - 1 : sign)));
        const auto column = find_column(layout, name);
        if (!column && options.may_not_apply) {
            made.notes.push_back(
                fmt::format("--where does not apply: no column is called '{}'", name));
            continue;
        }
        if (!column)
            return Error{fmt::format("no column is called '{}'; for --where, the columns are {}",
                                     text::printable(name),
                                     layout.header.fields.empty()
                                         ? fmt::format("1 to {}", layout.width)
                                         : text::printable(joined(layout.header.fields))),
                         "", 0, 0};
        // A comma separates values, unless it is a part of one.
        Selection::Condition condition{*column, {folded(text.substr(sign + 1))}, negated};
        if (const auto list = RowSplitter(',').take(text.substr(sign + 1), 1))
            for (const std::string& value : list->fields)
                if (folded(value) != condition.values.front())
                    condition.values.push_back(folded(value));
        made.conditions.push_back(std::move(condition));
    }
    return made;
}

}  // namespace lockstep::logs::table
