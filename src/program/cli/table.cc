#include "cli/table.h"

#include <algorithm>

#include "cli/terminal.h"

namespace predastore::cli {
namespace {

// fmt knows which characters are wide, but reveals it only through the padding that it adds.
std::size_t display_width(const std::string& text) {
  const std::size_t padding = fmt::formatted_size("{:<{}}", text, text.size()) - text.size();
  return text.size() - padding;
}

}  // namespace

Column numeric(const char* title, std::size_t width_min) {
  Column column{title, width_min};
  column.is_numeric = true;
  return column;
}

Table::Table(std::initializer_list<Column> columns) : columns_(columns) {
  std::vector<std::string> titles;
  for (const Column& column : columns) titles.push_back(column.title);
  add_row(std::move(titles));
  if (rows_.front().empty()) rows_.clear();
}

void Table::add_row(std::vector<std::string> cells) {
  while (!cells.empty() && cells.back().empty()) cells.pop_back();
  columns_.resize(std::max(columns_.size(), cells.size()));
  for (std::size_t i = 0; i < cells.size(); ++i) {
    cells[i] = printable(cells[i]);
    columns_[i].width = std::max(columns_[i].width, display_width(cells[i]));
  }
  rows_.push_back(std::move(cells));
}

std::string Table::text() const {
  std::string lines;
  for (const std::vector<std::string>& row : rows_) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      const std::size_t padding = columns_[i].width - display_width(row[i]);
      const std::size_t before = columns_[i].is_numeric ? padding : 0;
      lines.append(before, ' ').append(row[i]);
      if (i + 1 < row.size()) lines.append(padding - before + 2, ' ');
    }
    lines += '\n';
  }
  return lines;
}

void Table::print() {
  fmt::print("{}", text());
  rows_.clear();
}

}  // namespace predastore::cli
