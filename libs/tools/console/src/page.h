#pragma once

#include <string>
#include <string_view>

namespace etcdpp::console {

/// The build makes these from the folder `page` (embed.cmake). The HTML has the style and the scripts in it.
extern const std::string_view kPageTemplate;
/// The SHA-256 of the libraries, of our script and of the style, in hexadecimal.
extern const std::string_view kLibraryHash, kScriptHash, kStyleHash;

/// The policy that lets the browser run only these scripts and styles, and lets them make no markup from a text. The
/// page can fetch from its server, and a report from nowhere.
std::string security_policy(bool is_report);

/// The page that asks a server.
std::string served_page();
/// The page with its answers in it. `answers` is a result of json_text().
std::string report_page(std::string_view answers);

}  // namespace etcdpp::console
