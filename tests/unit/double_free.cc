// With an argument, destroys a string twice. For tests/e2e/test_memory_checker.py.
#include <cstdio>
#include <memory>
#include <string>

int main(int argc, char** argv) {
  std::string text = std::string{"a text that needs the heap: "} + *argv;
  std::puts(text.c_str());
  if (argc > 1) std::destroy_at(&text);
}
