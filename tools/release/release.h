#pragma once

namespace etcdpp {

/// The version of this build, such as "0.4.0+20261227075738.104ed116": that of the top CMakeLists.txt, then the time
/// in UTC and the hash of the commit, if these are known. ".modified" follows if files differ from the commit.
const char* release();

}  // namespace etcdpp
