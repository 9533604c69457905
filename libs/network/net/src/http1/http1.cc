#include <etcdpp/net/http1.h>

#include <algorithm>

#include <etcdpp/base/assert.h>

#include "basics/ascii.h"
#include "basics/percent.h"

namespace etcdpp::net {
namespace {

std::string form_decode(std::string_view text) {
  std::string out;
  percent_decode(text, true, out);
  return out;
}

}  // namespace

bool percent_decode(std::string_view text, bool form, std::string& out) {
  out.clear();
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '%') {
      if (i + 2 < text.size() && hex_digit(text[i + 1]) >= 0 && hex_digit(text[i + 2]) >= 0) {
        out.push_back(static_cast<char>(hex_digit(text[i + 1]) << 4 | hex_digit(text[i + 2])));
        i += 2;
        continue;
      }
      if (!form) return false;
    }
    out.push_back(form && text[i] == '+' ? ' ' : text[i]);
  }
  return true;
}

std::string_view HttpRequest::header(std::string_view name) const {
  for (const auto& [key, value] : headers) {
    if (equal_ignoring_case(key, name)) return value;
  }
  return {};
}

std::vector<std::string> HttpRequest::query_values(std::string_view name) const {
  std::vector<std::string> out;
  std::string_view rest = query;
  while (!rest.empty()) {
    const std::size_t end = std::min(rest.find('&'), rest.size());
    const std::string_view pair = rest.substr(0, end);
    rest.remove_prefix(std::min(end + 1, rest.size()));
    const std::size_t equals = std::min(pair.find('='), pair.size());
    if (form_decode(pair.substr(0, equals)) != name) continue;
    out.push_back(equals < pair.size() ? form_decode(pair.substr(equals + 1)) : std::string());
  }
  return out;
}

bool HttpRequest::accepts_gzip() const {
  for (std::string_view list = header("accept-encoding"); !list.empty();) {
    const std::size_t comma = std::min(list.find(','), list.size());
    const std::string_view coding = list.substr(0, comma);
    list.remove_prefix(std::min(comma + 1, list.size()));
    const std::size_t semicolon = std::min(coding.find(';'), coding.size());
    if (!equal_ignoring_case(trimmed(coding.substr(0, semicolon)), "gzip")) continue;
    // With "gzip;q=0", the client refuses gzip.
    const std::string_view quality = coding.substr(semicolon);
    return quality.find_first_of("123456789") != std::string_view::npos || !quality.contains('0');
  }
  return false;
}

bool HttpRequest::lists(std::string_view name, std::string_view token) const {
  for (const auto& [key, value] : headers) {
    if (!equal_ignoring_case(key, name)) continue;
    for (std::string_view list = value; !list.empty();) {
      const std::size_t comma = std::min(list.find(','), list.size());
      if (equal_ignoring_case(trimmed(list.substr(0, comma)), token)) return true;
      list.remove_prefix(std::min(comma + 1, list.size()));
    }
  }
  return false;
}

bool HttpExchange::switch_protocols(const HttpHeaders&, std::unique_ptr<HttpUpload>) { return false; }

HttpResponse HttpResponse::text(unsigned status, std::string body) {
  return {status, {{"Content-Type", "text/plain; charset=utf-8"}, {"X-Content-Type-Options", "nosniff"}}, std::move(body), {}};
}

HttpResponse HttpResponse::json(unsigned status, std::string body) {
  return {status, {{"Content-Type", "application/json"}}, std::move(body), {}};
}

void HttpExchangeRelease::operator()(HttpExchange* exchange) const {
  Executor& executor = exchange->executor();
  if (executor.is_current()) {
    delete exchange;
  } else {
    executor.post([exchange] { delete exchange; });
  }
}

void HttpServer::handle_upload(std::string path, HttpUploadHandler handler) {
  ETCDPP_ASSERT(path.starts_with('/'), "an HTTP path begins with a slash");
  uploads_.emplace_back(std::move(path), std::move(handler));
}

const HttpUploadHandler* HttpServer::find_upload(std::string_view path) const {
  for (const auto& [known, handler] : uploads_) {
    if (known.ends_with('/') ? path.starts_with(known) : path == known) return &handler;
  }
  return nullptr;
}

std::unique_ptr<HttpUpload> HttpServer::begin_upload(const HttpUploadHandler& handler, HttpExchangePtr exchange) const {
  if (interceptor_) {
    if (auto response = interceptor_(exchange->request())) {
      exchange->respond(*std::move(response));
      return nullptr;
    }
  }
  return handler(std::move(exchange));
}

void HttpServer::handle(std::string path, HttpHandler handler) {
  ETCDPP_ASSERT(path.starts_with('/'), "an HTTP path begins with a slash");
  if (path.size() > 1 && !path.ends_with('/')) {
    exact_.emplace_back(std::move(path), std::move(handler));
    return;
  }
  prefixes_.emplace_back(std::move(path), std::move(handler));
  std::ranges::sort(prefixes_, [](const auto& a, const auto& b) { return a.first.size() > b.first.size(); });
}

const HttpHandler& HttpServer::find(std::string_view path) const {
  static const HttpHandler not_found = [](HttpExchangePtr exchange) {
    exchange->respond(HttpResponse::text(404, "404 page not found\n"));
  };
  for (const auto& [known, handler] : exact_) {
    if (known == path) return handler;
  }
  for (const auto& [prefix, handler] : prefixes_) {
    if (path.starts_with(prefix)) return handler;
  }
  return not_found;
}

void HttpServer::answer(HttpExchangePtr exchange) const {
  if (interceptor_) {
    if (auto response = interceptor_(exchange->request())) return exchange->respond(*std::move(response));
  }
  const HttpHandler& handler = find(exchange->request().path);
  handler(std::move(exchange));
}

HttpResponse method_not_allowed(std::string_view allowed) {
  HttpResponse response = HttpResponse::text(405, "Method Not Allowed\n");
  response.headers.emplace_back("Allow", allowed);
  return response;
}

}  // namespace etcdpp::net
