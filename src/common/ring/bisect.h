#pragma once

namespace predastore::ring {

// The largest number from 0 to `high` for which `holds` is true. It must be true for all smaller
// numbers, and is not called with 0.
double largest_where(double high, const auto& holds) {
  double low = 0;
  for (int step = 0; step < 64; ++step) {
    const double middle = (low + high) / 2;
    (holds(middle) ? low : high) = middle;
  }
  return low;
}

}  // namespace predastore::ring
