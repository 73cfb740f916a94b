#pragma once

// For the code in which runs spend their time. No planted bug may be in one of these headers,
// because script/mutants would not replace the precompiled copy.
#include "core/base/codec.hpp"
#include "core/base/flat_map.hpp"
#include "core/base/format.hpp"
#include "core/events/event.hpp"
#include "sim/world.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <unordered_map>
#include <variant>
#include <vector>
