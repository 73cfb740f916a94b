#pragma once

#include "harness/verdict/describe.hpp"

#include <string>

/// Sentences about members and transfers, for stories and explanations. The subject is the process
/// that reported the event.
namespace lockstep::repro {

std::string sentence(const harness::Names& names, const events::MembersChanged& e);
std::string sentence(const harness::Names& names, const events::TransferBegan& e);
std::string sentence(const harness::Names& names, const events::TransferAborted& e);
std::string sentence(const harness::Names& names, const events::ChangeTold& e);
std::string sentence(const harness::Names& names, const events::ServersLearned& e);
std::string sentence(const harness::Names& names, const events::LogMissing& e);

}  // namespace lockstep::repro
