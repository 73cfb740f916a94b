#include "extras/history/read/edn_forms.hpp"

#include "core/base/format.hpp"
#include "support/input/words.hpp"
#include "support/text/utf8.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

namespace lockstep::history {
namespace {

/// A comma is white space in EDN.
bool is_blank(char c) {
    return c == ' ' || c == ',' || c == '\t' || c == '\r' || c == '\n';
}
bool opens(char c) {
    return c == '{' || c == '[' || c == '(';
}
bool closes(char c) {
    return c == '}' || c == ']' || c == ')';
}

/// Returns the end of the form that begins at `at`. Returns npos if the form has no end.
std::size_t end_of_form(std::string_view text, std::size_t at) {
    int depth = 0;
    while (at < text.size()) {
        const char c = text[at];
        if (c == '"') {
            for (++at; at < text.size() && text[at] != '"'; ++at)
                if (text[at] == '\\') ++at;
            if (at >= text.size()) return std::string_view::npos;
            ++at;
        } else if (c == ';') {
            at = text.find('\n', at);
            if (at == std::string_view::npos) return at;
            continue;
        } else if (opens(c)) {
            ++depth;
            ++at;
        } else if (closes(c)) {
            if (depth == 0) return at;
            --depth;
            ++at;
        } else if (is_blank(c)) {
            ++at;
            continue;
        } else {
            const bool tag = c == '#' && text.substr(at, 2) != "##";  // ##Inf is a number
            at += c == '\\' ? 2 : 1;  // after a backslash, any character is part of the form
            while (at < text.size() && !is_blank(text[at]) && !opens(text[at]) &&
                   !closes(text[at]) && text[at] != '"' && text[at] != ';')
                ++at;
            // A tag belongs to the form after it.
            if (tag) continue;
        }
        if (depth == 0) return std::min(at, text.size());
    }
    return std::string_view::npos;
}

/// Removes the quotes around a text, or the colon before a keyword.
std::string_view bare(std::string_view text) {
    if (text.size() >= 2 && text.front() == '"') return text.substr(1, text.size() - 2);
    if (text.starts_with(':')) return text.substr(1);
    return text;
}

bool is_whole(std::string_view text) {
    return !text.empty() && std::ranges::all_of(text, input::is_digit);
}

/// Removes the next form from the text, and returns it. Returns "" if there is none.
std::string_view take_form(std::string_view& text) {
    std::size_t discarded = 0;
    while (!text.empty()) {
        if (is_blank(text.front())) {
            text.remove_prefix(1);
        } else if (text.front() == ';') {
            text.remove_prefix(std::min(text.find('\n'), text.size()));
        } else if (input::take(text, "#_")) {
            ++discarded;
        } else {
            const std::string_view form = text.substr(0, end_of_form(text, 0));
            text.remove_prefix(form.size());
            if (discarded-- == 0) return form;
        }
    }
    return {};
}

/// Returns what stands between the brackets, if the form is such a collection, with or without a
/// tag.
std::string_view items_of(std::string_view form, char bracket) {
    if (form.starts_with('#') && !form.starts_with("#{") && !form.starts_with("#object"))
        form.remove_prefix(std::min(form.find_first_of("{[(\""), form.size()));
    return form.size() >= 2 && form.front() == bracket ? form.substr(1, form.size() - 2) : "";
}

std::string_view member_of(std::string_view map, std::string_view wanted) {
    std::string_view items = items_of(map, '{');
    for (auto key = take_form(items); !key.empty(); key = take_form(items))
        if (const std::string_view value = take_form(items); key == wanted) return value;
    return {};
}

/// The key and value that jepsen.independent pairs. Both are empty if the form is something else.
std::pair<std::string_view, std::string_view> tuple_of(std::string_view form) {
    std::string_view items = items_of(form, '[');
    const std::string_view key = take_form(items);
    const std::string_view value = take_form(items);
    if (value.empty() || !take_form(items).empty()) return {};
    return {key, value};
}

std::optional<Op> op_of_jepsen(std::string_view f) {
    if (f == "lock") return Op::Acquire;
    if (f == "unlock") return Op::Release;
    for (const Op op : {Op::Acquire, Op::Renew, Op::Release, Op::Write, Op::Read, Op::Lost})
        if (f == to_string(op)) return op;
    return std::nullopt;
}

/// As much of a form as a message shows.
std::string_view excerpt(std::string_view form) {
    return form.substr(0, 60);
}

}  // namespace

bool EdnForms::fail(std::string message) {
    problem_ = {std::move(message), 0};
    return false;
}

Got EdnForms::read(std::string_view line, std::uint64_t number, Record& record) {
    maps_.add(line, number, true);
    return more(record);
}

Got EdnForms::more(Record& record) {
    for (;;) {
        const Got split = maps_.next();
        if (split == Got::Bad) fail(maps_.problem());
        if (split != Got::Record) return split;
        const Got got = read_map(maps_.map(), record);
        record.line = maps_.line();
        if (got == Got::Record && !has_times()) {
            fail("':time' is missing; every map needs :process, :type, :f and :time");
            return Got::Bad;
        }
        if (got != Got::Nothing) return got;
    }
}

bool EdnForms::complete() {
    if (maps_.in_map()) return fail("the map that begins here has no end: is the file cut off?");
    return !maps_.in_list() || fail("the list has no end: is the file cut off?");
}

Got EdnForms::read_map(std::string_view map, Record& record) {
    Fields fields;
    return split(map, fields) ? operation(fields, record) : Got::Bad;
}

Got EdnForms::read_row(std::string_view row, Record& record) {
    if (input::trimmed(row).empty()) return Got::Nothing;
    Fields fields;
    for (std::string_view* field : {&fields.process, &fields.type, &fields.f, &fields.value})
        *field = take_form(row);
    if (!fields.value.empty() && fields.type.starts_with(':')) return operation(fields, record);
    fail("expected a row such as '0 :invoke :acquire nil'; pass history.edn instead of this file");
    return Got::Bad;
}

bool EdnForms::split(std::string_view map, Fields& fields) {
    static constexpr std::array<std::pair<std::string_view, std::string_view Fields::*>, 9> keys{{
        {":process", &Fields::process},
        {":type", &Fields::type},
        {":f", &Fields::f},
        {":time", &Fields::time},
        {":index", &Fields::index},
        {":value", &Fields::value},
        {":lock", &Fields::lock},
        {":session", &Fields::session},
        {":token", &Fields::token},
    }};
    std::string_view items = items_of(map, '{');
    for (auto key = take_form(items); !key.empty(); key = take_form(items)) {
        if (opens(key.front()))
            return fail(
                fmt::format("found '{}'; expected a key; is a }} missing before it?", key.front()));
        const std::string_view value = take_form(items);
        if (value.empty()) return fail(fmt::format("'{}' has no value", excerpt(key)));
        for (const auto& [name, field] : keys)
            if (key == name && value != "nil") fields.*field = value;
    }
    return items.empty() || fail("found a closing bracket without a matching opening bracket");
}

Got EdnForms::operation(const Fields& fields, Record& record) {
    record = {};
    record.process = bare(fields.process);
    record.lock = bare(fields.lock);
    record.session = bare(fields.session);
    const auto op = op_of_jepsen(bare(fields.f));
    // Processes such as :nemesis cause faults. They use no locks.
    if (record.process == "nemesis" ||
        (!op && !fields.process.empty() && !is_whole(fields.process)))
        return Got::Nothing;
    if (!kind_and_time(fields, record) || !value(fields.value, record)) return Got::Bad;
    if (!op) {
        fail(fmt::format(
            ":f: found '{}'; expected :acquire, :release, :renew, :write, :read or :lost",
            excerpt(fields.f)));
        return Got::Bad;
    }
    record.op = *op;
    if (!token(fields, record)) return Got::Bad;
    if (text::is_utf8(record.process) && text::is_utf8(record.lock) &&
        text::is_utf8(record.session))
        return Got::Record;
    fail("the name of the process, lock or session is not UTF-8");
    return Got::Bad;
}

bool EdnForms::kind_and_time(const Fields& fields, Record& record) {
    for (const auto& [key, text] :
         {std::pair{":process", fields.process}, {":type", fields.type}, {":f", fields.f}})
        if (text.empty())
            return fail(
                fmt::format("'{}' is missing; every map needs :process, :type and :f", key));
    constexpr std::array<std::string_view, 4> names{":invoke", ":ok", ":fail", ":info"};
    const auto found = std::ranges::find(names, fields.type);
    if (found == names.end())
        return fail(fmt::format(":type: found '{}'; expected :invoke, :ok, :fail or :info",
                                excerpt(fields.type)));
    record.kind = static_cast<Kind>(found - names.begin());
    index_.given =
        is_whole(fields.index) && whole(":index", fields.index, UINT64_MAX, index_.value);
    const bool timed = !fields.time.empty() && fields.time != "-1";
    if (!timed_) timed_ = timed;
    if (timed != timed_.value)
        return fail(fmt::format("':time' is missing {}; expected it in all operations, or in none",
                                timed ? "before this line" : "here"));
    std::uint64_t time = 0;
    if (timed && !whole(":time", fields.time, INT64_MAX, time)) return false;
    record.time = static_cast<std::int64_t>(time);
    return true;
}

/// In mutex tests, :value is nil, the token, or a map that contains the token as :fence. A test of
/// several locks pairs it with a key.
bool EdnForms::value(std::string_view text, Record& record) {
    const auto [key, inner] = tuple_of(text);
    if (record.kind == Kind::Call && !key.empty() && record.lock.empty()) {
        keyed_.emplace(record.process);
        has_keys_ = true;
        record.lock = bare(key);
        text = inner;
    } else if (const auto open = keyed_.find(record.process); open != keyed_.end()) {
        keyed_.erase(open);
        if (!key.empty()) {
            record.lock = bare(key);
            text = inner;
        }
    }
    // Jepsen's tests of Hazelcast write the fence 0 where there is none.
    const std::string_view fence = member_of(text, ":fence");
    if (!fence.empty() && fence != "0") text = fence;
    if (text.empty() || !input::is_digit(text.front())) return true;
    record.token.given = true;
    return whole(fence.empty() ? ":value" : ":fence", text, UINT64_MAX, record.token.value);
}

bool EdnForms::token(const Fields& fields, Record& record) {
    if (record.op == Op::Acquire && !value_can_be_token(fields, record)) return false;
    if (!is_whole(fields.token)) return true;
    record.token.given = true;
    return whole(":token", fields.token, UINT64_MAX, record.token.value);
}

/// A number in the :value of an acquire's call is the token that Jepsen has copied from the answer,
/// or it names the lock. Read as a token, a name would turn two locks into one with two holders.
bool EdnForms::value_can_be_token(const Fields& fields, const Record& record) {
    const bool unnamed = record.lock.empty();
    if (record.kind == Kind::Call && unnamed && is_whole(fields.value)) {
        if (first_number_.empty()) first_number_ = fields.value;
        numbers_differ_ = numbers_differ_ || fields.value != first_number_;
        numbered_.insert_or_assign(std::string(record.process), std::string(fields.value));
        return true;
    }
    const auto call = numbered_.find(record.process);
    if (call == numbered_.end()) return true;
    const std::string number = std::move(call->second);
    numbered_.erase(call);
    if (record.kind != Kind::Ok || !unnamed) return true;
    // A number that all calls share names at most one lock, so it can be ignored.
    const bool repeated = fields.value == number;
    const bool is_token =
        is_whole(fields.token)
            ? fields.token == number
            : repeated || !record.token.given || fmt::format("{}", record.token.value) == number;
    if (is_token || (!repeated && !numbers_differ_)) return true;
    return fail(fmt::format(
        "the call of this acquire has :value {0}, which is not its token; if {0} names the lock, "
        "write :lock {0} in place of each such :value, and otherwise :value nil in the call",
        excerpt(number)));
}

bool EdnForms::whole(std::string_view key, std::string_view text, std::uint64_t most,
                     std::uint64_t& out) {
    const std::string_view digits = text.substr(0, text.size() - (text.ends_with('N') ? 1 : 0));
    if (!is_whole(digits))
        return fail(fmt::format("{}: found '{}'; expected a whole number", key, excerpt(text)));
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), out);
    return (read.ec == std::errc() && out <= most) ||
           fail(fmt::format("{}: found {}; expected at most {}", key, excerpt(text), most));
}

}  // namespace lockstep::history
