# The page of `etcdppctl ui`, and the answers to its questions. The server does not link this library.
set(script_folders /usr/share/nodejs /usr/lib/nodejs /usr/local/lib/node_modules "${PROJECT_SOURCE_DIR}/build/tools/usr/share/nodejs")
find_file(ETCDPP_D3 d3.min.js
  PATHS ${script_folders} PATH_SUFFIXES d3/dist
  NO_CACHE NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH
  DOC "d3.min.js of d3 5 or newer, which becomes a part of etcdppctl")
set(d3_head "")
if(EXISTS "${ETCDPP_D3}" AND NOT IS_DIRECTORY "${ETCDPP_D3}")
  file(READ "${ETCDPP_D3}" d3_head LIMIT 100)
endif()
if(NOT d3_head MATCHES "d3js.org.* v([5-9]|[1-9][0-9])\\.")
  message(FATAL_ERROR "etcdppctl needs d3 5 or newer for the plots of `ui`, but ETCDPP_D3 is ${ETCDPP_D3}. Run scripts/setup, "
    "which fetches it, or name dist/d3.min.js of npm's package d3: cmake -DETCDPP_D3=/path/to/d3.min.js")
endif()
find_file(ETCDPP_JSDIFF diff.js
  PATHS ${script_folders} PATH_SUFFIXES diff/dist
  NO_CACHE NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH
  DOC "diff.js of jsdiff 4 or newer, which becomes a part of etcdppctl")
if(NOT EXISTS "${ETCDPP_JSDIFF}" OR IS_DIRECTORY "${ETCDPP_JSDIFF}")
  message(FATAL_ERROR "etcdppctl needs jsdiff for the differences in `ui`, but ETCDPP_JSDIFF is ${ETCDPP_JSDIFF}. Run scripts/setup, "
    "which fetches it, or name dist/diff.js of npm's package diff: cmake -DETCDPP_JSDIFF=/path/to/diff.js")
endif()

# Each module comes after those that it imports.
set(modules
  dom.js format.js address.js api.js widgets.js
  plot.js cluster_view.js clients_view.js files_view.js
  timeline.js lines.js difference.js key_panel.js keys_view.js
  treemap.js space_view.js
  log_map.js frame_panel.js log_view.js history_view.js
  start_verdicts.js keyboard.js main.js)
list(JOIN modules "," module_names)
list(TRANSFORM modules PREPEND page/)
set(page_text "${CMAKE_CURRENT_BINARY_DIR}/page_text.cc")
add_custom_command(OUTPUT "${page_text}"
  COMMAND "${CMAKE_COMMAND}" "-DD3=${ETCDPP_D3}" "-DJSDIFF=${ETCDPP_JSDIFF}" "-DMODULES=${module_names}" "-DOUTPUT=${page_text}" -P "${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake"
  DEPENDS embed.cmake page/index.html page/style.css ${modules} "${ETCDPP_D3}" "${ETCDPP_JSDIFF}"
  COMMENT "Joining the page of the console" VERBATIM)

etcdpp_add_library(console
  SOURCES
    src/answer.cc src/key_lists.cc src/key_store.cc src/key_story.cc src/readable.cc src/space.cc src/page.cc src/web_server.cc
    src/cluster_readings.cc src/console.cc src/database_facts.cc src/logs.cc src/report.cc src/deleted_prefixes.cc
    src/changes.cc
    "${page_text}"
  DEPS etcdpp::base etcdpp::mvcc etcdpp::kubernetes
  PRIVATE_DEPS etcdpp::inspect etcdpp::net nlohmann_json::nlohmann_json)
set_source_files_properties("${page_text}" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
