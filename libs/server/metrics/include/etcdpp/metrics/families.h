#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <etcdpp/metrics/histogram.h>

namespace etcdpp::server {

/// Pairs of label and value, sorted by label.
using Labels = std::vector<std::pair<std::string_view, std::string>>;

/// The metric families of a scrape, and their text (Prometheus text format 0.0.4).
///
/// The first sample of a family adds the family; later samples with the same name belong to it. Numbers are printed as
/// Go prints them, also in labels (le="1.048576e+06"), because another text would be another time series. Threads: one
/// owner.
class Families {
 public:
  void gauge(std::string_view name, std::string_view help, double value, const Labels& labels = {});
  void counter(std::string_view name, std::string_view help, double value, const Labels& labels = {});
  void histogram(std::string_view name, std::string_view help, const Histogram& histogram, const Labels& labels = {});
  /// `counts` has the number in each bucket. The last one is the bucket without a bound.
  void histogram(std::string_view name, std::string_view help, std::span<const double> bounds,
                 std::span<const std::uint64_t> counts, double sum, const Labels& labels = {});

  /// The text of all families, sorted by name.
  std::string text() &&;

 private:
  struct Family {
    std::string name;
    std::string text;
  };
  std::string& open(std::string_view name, std::string_view help, std::string_view type);
  std::vector<Family> families_;
};

/// The shortest text that gives `value` when it is parsed. Numbers from 1e+06 on, and below 1e-4, have an exponent.
std::string go_number(double value);

}  // namespace etcdpp::server
