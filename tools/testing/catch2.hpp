#pragma once

// Installed as <lockstep/catch2.hpp>. Includes Catch2, whose headers differ between its versions 2
// and 3, and then Lockstep. In this order, a failure can name its test.
#if __has_include(<catch2/catch.hpp>)
#include <catch2/catch.hpp>
#else
#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers.hpp>
#endif

#include "tools/testing/testing.hpp"  // IWYU pragma: export
