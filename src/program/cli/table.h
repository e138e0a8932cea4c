#pragma once

#include <fmt/format.h>

#include <initializer_list>
#include <string>
#include <vector>

namespace predastore::cli {

struct Column {
  // A minimum width keeps the column steady in a table that is printed in parts.
  Column(const char* text = "", std::size_t width_min = 0) : title(text), width(width_min) {}

  std::string title;
  std::size_t width;
  bool is_numeric = false;
};
// A column that is aligned to the right.
Column numeric(const char* title = "", std::size_t width_min = 0);

// Columns that are as wide as their content. Cells are escaped with printable(), and never cut.
class Table {
 public:
  Table() = default;
  Table(std::initializer_list<Column> columns);  // without any title, there is no header

  void add(const auto&... cells) { add_row({fmt::format("{}", cells)...}); }

  std::string text() const;
  // Prints the lines that have not been printed yet, so that a long listing needs no memory.
  void print();

 private:
  void add_row(std::vector<std::string> cells);

  std::vector<Column> columns_;
  std::vector<std::vector<std::string>> rows_;
};

}  // namespace predastore::cli
