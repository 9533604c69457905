#pragma once

// For programs that include Replay by this path.
#include <etcdpp/state/replay/replay.h>
