#include "properties/facts/mentions.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::properties {
namespace {

Mentions*& current_mentions() {
    thread_local Mentions* mentions = nullptr;
    return mentions;
}

}  // namespace

Mentions::Mentions(std::initializer_list<Mention> some) {
    for (const Mention& one : some) add(one);
}

void Mentions::add(const Mention& one) {
    if (!has(one)) all_.insert(std::ranges::lower_bound(all_, one), one);
}

bool Mentions::has(const Mention& one) const {
    return std::ranges::contains(all_, one);
}

Citing::Citing(Mentions& mentions) : outer_(std::exchange(current_mentions(), &mentions)) {}

Citing::~Citing() {
    current_mentions() = outer_;
}

void cite(const Mention& one) {
    if (Mentions* mentions = current_mentions()) mentions->add(one);
}

void cite(const Mentions& some) {
    for (const Mention& one : some.all()) cite(one);
}

}  // namespace lockstep::properties
