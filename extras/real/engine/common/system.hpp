#pragma once

#include "support/posix/child.hpp"
#include "support/posix/pipe.hpp"
#include "support/posix/process_tree.hpp"

/// The parts of posix/ that most files of this folder use.
namespace lockstep::real {

using posix::checked;
using posix::Child;
using posix::Descriptor;
using posix::installed;
using posix::Pipe;

}  // namespace lockstep::real
