#pragma once

// For commands and reports.
#include "core/base/joined.hpp"
#include "core/base/result.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "support/text/text.hpp"

#include "cmake/precompiled/hot.hpp"
#include <nlohmann/json.hpp>

#include <fstream>
#include <ranges>
#include <sstream>
