#pragma once

#include "tests/support/catch.hpp"

#include "cmake/precompiled/cold.hpp"
