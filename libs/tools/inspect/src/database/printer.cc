#include <etcdpp/inspect/database/printer.h>

#include <algorithm>
#include <cctype>

#include <etcdpp/base/json_string.h>
#include <etcdpp/base/utf8.h>

namespace etcdpp::inspect::database {

namespace {

constexpr std::size_t kMeasured = 256;
constexpr std::size_t kWidest = 64;
constexpr std::size_t kShortened = 64;

template <typename... Visitors>
struct Overloaded : Visitors... {
  using Visitors::operator()...;
};

std::string shortened(base::BytesView bytes, bool full) {
  if (full || bytes.size() <= kShortened) return base::printable(bytes);
  return base::printable(bytes.substr(0, kShortened)) + "... (" + std::to_string(bytes.size()) + " bytes)";
}

}  // namespace

std::string json_string(base::BytesView text) { return base::json_string(text, {.named = "\n", .html = false, .del = true, .c1 = true}); }

std::string in_quotes(base::BytesView bytes) {
  std::string out = "\"";
  for (const char c : base::printable(bytes)) {
    if (c == '"') out += '\\';
    out += c;
  }
  return out + '"';
}

std::string Printer::cell(const Field& field) const {
  return std::visit(
      Overloaded{
          [](const None&) { return std::string("-"); },
          [](std::int64_t n) { return std::to_string(n); },
          [](std::uint64_t n) { return std::to_string(n); },
          [](bool yes) { return std::string(yes ? "true" : "false"); },
          [&](const Text& t) { return base::printable(t.text); },
          [&](const Data& d) { return d.bytes.empty() ? std::string("\"\"") : shortened(d.bytes, full_); },
          [&](const DataList& list) {
            std::string out;
            for (const auto& item : list.items) {
              if (!full_ && out.size() > kShortened) {
                out += ", ... (" + std::to_string(list.items.size()) + ")";
                break;
              }
              out += (out.empty() ? "" : ", ") + shortened(item, full_);
            }
            return out.empty() ? std::string("-") : out;
          },
          [](const Id& id) { return base::hex(id.id); },
          [](const Json& json) { return base::printable(json.json); },
      },
      field.value);
}

void Printer::write_json(const Record& record) {
  std::string line = "{";
  for (const Field& field : record) {
    if (std::holds_alternative<None>(field.value)) continue;
    if (line.size() > 1) line += ',';
    const Data* data = std::get_if<Data>(&field.value);
    const bool as_hex = data && !base::is_utf8(data->bytes);
    line += json_string(std::string(field.name) + (as_hex ? "_hex" : "")) + ':';
    line += std::visit(Overloaded{
                           [](const None&) { return std::string(); },
                           [](std::int64_t n) { return std::to_string(n); },
                           [](std::uint64_t n) { return std::to_string(n); },
                           [](bool yes) { return std::string(yes ? "true" : "false"); },
                           [](const Text& t) { return json_string(t.text); },
                           [&](const Data& d) { return as_hex ? '"' + base::hex(base::BytesView(d.bytes)) + '"' : json_string(d.bytes); },
                           [](const DataList& list) {
                             std::string out = "[";
                             for (const auto& item : list.items) {
                               if (out.size() > 1) out += ',';
                               out += base::is_utf8(item) ? json_string(item) : R"({"hex":")" + base::hex(base::BytesView(item)) + "\"}";
                             }
                             return out + ']';
                           },
                           [](const Id& id) { return '"' + base::hex(id.id) + '"'; },
                           [](const Json& json) { return json.json; },
                       },
                       field.value);
  }
  out_.write(line + "}\n");
}

void Printer::write_yaml(const Record& record) {
  kubernetes::Node document;
  for (const Field& field : record) {
    if (std::holds_alternative<None>(field.value)) continue;
    const Data* data = std::get_if<Data>(&field.value);
    const bool as_hex = data && !base::is_utf8(data->bytes);
    document.add(std::string(field.name) + (as_hex ? "_hex" : ""),
                 std::visit(Overloaded{
                                [](std::int64_t n) -> kubernetes::Node { return n; },
                                [](std::uint64_t n) -> kubernetes::Node { return n; },
                                [](bool yes) -> kubernetes::Node { return yes; },
                                [&](const Data& d) -> kubernetes::Node { return as_hex ? base::hex(base::BytesView(d.bytes)) : d.bytes; },
                                [&](const auto&) -> kubernetes::Node { return cell(field); },
                            },
                            field.value));
  }
  print_document(document);
}

void Printer::write_cells(const Cells& cells) {
  std::string line;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    line += cells[i];
    if (i + 1 == cells.size()) break;
    const std::size_t width = i < widths_.size() ? widths_[i] : 0;
    line.append(2 + (cells[i].size() < width ? width - cells[i].size() : 0), ' ');
  }
  out_.write(line + '\n');
}

void Printer::settle() {
  settled_ = true;
  for (const Cells& cells : waiting_) {
    widths_.resize(std::max(widths_.size(), cells.size()));
    for (std::size_t i = 0; i < cells.size(); ++i) widths_[i] = std::max(widths_[i], std::min(cells[i].size(), kWidest));
  }
  for (const Cells& cells : waiting_) write_cells(cells);
  waiting_.clear();
}

void Printer::print(const Record& record) {
  if (format_ == Format::kJson) return write_json(record);
  if (format_ == Format::kYaml) return write_yaml(record);
  Cells cells;
  if (waiting_.empty() && !settled_) {
    for (const Field& field : record) {
      std::string name = field.name;
      for (char& c : name) c = c == '_' ? ' ' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
      cells.push_back(std::move(name));
    }
    waiting_.push_back(std::move(cells));
    cells.clear();
  }
  for (const Field& field : record) cells.push_back(cell(field));
  if (settled_) return write_cells(cells);
  waiting_.push_back(std::move(cells));
  if (waiting_.size() > kMeasured) settle();
}

void Printer::end_table() {
  settle();
  settled_ = false;
  widths_.clear();
}

void Printer::begin_table(const std::string& title) {
  end_table();
  if (format_ == Format::kTable) out_.write("\n" + title + "\n");
}

void Printer::print_list(const Record& record) {
  end_table();
  if (format_ == Format::kJson) return write_json(record);
  if (format_ == Format::kYaml) return write_yaml(record);
  std::size_t width = 0;
  for (const Field& field : record) width = std::max(width, std::string_view(field.name).size());
  for (const Field& field : record) {
    if (std::holds_alternative<None>(field.value)) continue;
    std::string name = field.name;
    std::replace(name.begin(), name.end(), '_', ' ');
    name.resize(width + 2, ' ');
    out_.write(name + cell(field) + '\n');
  }
}

}  // namespace etcdpp::inspect::database
