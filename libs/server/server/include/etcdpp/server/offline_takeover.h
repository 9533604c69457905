#pragma once

// For programs that include the takeover by this path.
#include <etcdpp/datadir/offline_takeover.h>
