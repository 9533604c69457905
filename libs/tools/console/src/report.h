#pragma once

#include <functional>

#include <etcdpp/base/progress_bar.h>

#include "answer.h"

namespace etcdpp::console {

/// Asks what the page of a report may ask, and returns a list of the questions with their answers. It asks nothing that
/// is answered with a value.
Json gather_report(const std::function<Json(const Question&)>& ask, const base::ProgressBar::Sink& terminal);

}  // namespace etcdpp::console
