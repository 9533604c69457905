# Writes the function of release.h into OUTPUT, for the tree SOURCE with the project's VERSION. An OUTPUT that is right
# already is not touched.
#
# Commits are ordered by their time and not counted, because a shallow clone and an archive know only the time.
cmake_minimum_required(VERSION 3.25)

# `git archive` fills this in (.gitattributes).
set(commit "$Format:%ct %H$")
if(EXISTS "${SOURCE}/.git")
  set(git git --no-optional-locks -C "${SOURCE}")
  execute_process(COMMAND ${git} log -1 --no-show-signature "--format=%ct %H" OUTPUT_VARIABLE commit)
  execute_process(COMMAND ${git} status --porcelain --untracked-files=no OUTPUT_VARIABLE changes)
endif()

set(release "${VERSION}")
if(commit MATCHES "^([0-9]+) ([0-9a-f]+)")
  set(ENV{SOURCE_DATE_EPOCH} ${CMAKE_MATCH_1})
  string(TIMESTAMP time "%Y%m%d%H%M%S" UTC)
  string(SUBSTRING ${CMAKE_MATCH_2} 0 8 hash)
  string(APPEND release "+${time}.${hash}")
  if(changes)
    string(APPEND release ".modified")
  endif()
endif()

file(CONFIGURE OUTPUT "${OUTPUT}" CONTENT [[
#include "release.h"

const char* etcdpp::release() { return "@release@"; }
]])
