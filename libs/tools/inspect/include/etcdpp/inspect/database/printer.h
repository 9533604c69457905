#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/inspect/database/output.h>
#include <etcdpp/kubernetes/yaml.h>

namespace etcdpp::inspect::database {

/// The output format: a table for people (without bytes that control a terminal), one JSON object per line, or YAML
/// documents. In YAML, the commands that show values decode Kubernetes objects.
enum class Format { kTable, kJson, kYaml };

/// A Field is one named value of a record. The following structs are types that the value can have.
///
/// In JSON, Data is a string if it is valid UTF-8. Otherwise it is hexadecimal, and its name is `<name>_hex`. An Id is
/// hexadecimal text, as etcd prints it. None is left out.
struct None {};
struct Text {
  std::string text;
};
struct Data {
  base::Bytes bytes;
};
struct DataList {
  std::vector<base::Bytes> items;
};
struct Id {
  std::uint64_t id = 0;
};
/// A value that is JSON already.
struct Json {
  std::string json;
};
struct Field {
  const char* name;
  std::variant<None, std::int64_t, std::uint64_t, bool, Text, Data, DataList, Id, Json> value;
};
using Record = std::vector<Field>;

/// Makes a field. If `there` is false, the field has no value.
template <typename Value>
Field field_if(bool there, const char* name, Value value) {
  Field field{name, None{}};
  if (there) field.value = std::move(value);
  return field;
}

/// Writes the records of a command in one of the three formats. All records of a table have the same fields.
///
/// The first records decide the widths of the columns, so that a long table can be written while it is being read.
class Printer {
 public:
  /// If `full` is true, tables show long values in full.
  Printer(Output& out, Format format, bool full = false) : out_(out), format_(format), full_(full) {}
  ~Printer() { end_table(); }

  Format format() const { return format_; }
  Output& out() { return out_; }
  /// Prints a document in YAML.
  void print_document(const kubernetes::Node& document) { out_.write(documents_.next(document)); }
  /// Prints one row of a table. The field names of the first row become the heading.
  void print(const Record& record);
  /// Ends the table, and gives the next one a title. JSON has no titles.
  void begin_table(const std::string& title);
  /// Prints a single record as a list of names and values.
  void print_list(const Record& record);
  void end_table();

 private:
  using Cells = std::vector<std::string>;
  std::string cell(const Field& field) const;
  void write_cells(const Cells& cells);
  void write_json(const Record& record);
  void write_yaml(const Record& record);
  void settle();

  Output& out_;
  const Format format_;
  const bool full_;
  std::vector<Cells> waiting_;
  std::vector<std::size_t> widths_;
  bool settled_ = false;
  kubernetes::YamlStream documents_;
};

/// Puts `text` in quotes, as JSON. Bytes that are not valid UTF-8 are replaced; use Data for those.
std::string json_string(base::BytesView text);
/// Puts the bytes in double quotes, and escapes quotes and everything that would control a terminal.
std::string in_quotes(base::BytesView bytes);

}  // namespace etcdpp::inspect::database
