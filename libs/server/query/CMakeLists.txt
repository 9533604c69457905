etcdpp_add_library(query
  SOURCES
    src/answer_size.cc src/comparison_memo.cc src/long_answer.cc src/range_selection.cc src/range_selector.cc
    src/read_allowance.cc src/read_only_txn.cc src/row_sorter.cc src/txn_comparison.cc src/deletion_size.cc
  DEPS etcdpp::base etcdpp::proto etcdpp::mvcc etcdpp::messages)

etcdpp_add_test(query_test
  SOURCES
    src/long_answer_test.cc src/range_selector_test.cc src/txn_comparison_test.cc
  DEPS etcdpp::query)
