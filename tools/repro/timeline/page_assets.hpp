#pragma once

#include <string_view>

/// The files of repro/timeline/page. cmake/embed_page.cmake generates the definitions.
namespace lockstep::repro::timeline {

/// Returns HTML with the placeholders `<!--STYLE-->`, `<!--DATA-->` and `<!--SCRIPT-->`, in this
/// order.
std::string_view page_frame();
std::string_view page_style();
std::string_view page_script();

}  // namespace lockstep::repro::timeline
