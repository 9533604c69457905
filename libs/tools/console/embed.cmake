# Makes one page from the folder `page`, d3 and jsdiff, and writes it into the source file OUTPUT (see src/page.h).
#
#   cmake -DD3=<d3.min.js> -DJSDIFF=<diff.js> -DMODULES=<a.js,b.js,...> -DOUTPUT=<file> -P embed.cmake
#
# The modules become one script, because a report is one file. So a name at the top of a module must be unique.
set(folder "${CMAKE_CURRENT_LIST_DIR}/page")
file(READ "${D3}" d3)
file(READ "${JSDIFF}" jsdiff)
set(library "${d3}\n;${jsdiff}")
file(READ "${folder}/style.css" style)
file(READ "${folder}/index.html" page)

set(script "")
string(REPLACE "," ";" modules "${MODULES}")
foreach(module IN LISTS modules)
  file(READ "${folder}/${module}" text)
  string(REGEX REPLACE "\nimport [^;]*;" "" text "${text}")
  string(REPLACE "\nexport " "\n" text "${text}")
  string(APPEND script "${text}\n")
endforeach()

foreach(part library script style)
  if("${${part}}" MATCHES "</script|</style|<!--|\\)page\"")
    message(FATAL_ERROR "The ${part} of the console contains ${CMAKE_MATCH_0}, so it cannot stand inside the page.")
  endif()
  string(SHA256 ${part}_hash "${${part}}")
  string(REPLACE "{{${part}}}" "${${part}}" page "${page}")
endforeach()

file(WRITE "${OUTPUT}" "#include \"page.h\"

namespace etcdpp::console {

constexpr char kPageBytes[] = R\"page(${page})page\";
const std::string_view kPageTemplate{kPageBytes, sizeof kPageBytes - 1};
const std::string_view kLibraryHash = \"${library_hash}\";
const std::string_view kScriptHash = \"${script_hash}\";
const std::string_view kStyleHash = \"${style_hash}\";

}  // namespace etcdpp::console
")
