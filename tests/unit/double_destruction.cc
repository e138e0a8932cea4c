// Destroys a string twice, for tests/e2e/test_memory_checker.py.
//
//   double_destruction compiler    valid C++ that gcc 12 miscompiles
//   double_destruction explicit    the same effect with every compiler
//   double_destruction none        the form of the first case that CONTRIBUTING.md prescribes
//   double_destruction version     prints the version of the compiler
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <cstdio>
#include <exception>
#include <memory>
#include <string>

#include "env/task.h"

namespace {

using predastore::Task;

Task<void> print(std::string text) {
  std::puts(text.c_str());
  co_return;
}

Task<void> print_directory(std::string mode, std::string path) {
  const std::size_t slash = path.rfind('/');
  if (mode == "compiler") {
    co_await print(slash == std::string::npos ? "." : path.substr(0, slash + 1));
    co_return;
  }
  std::string directory = slash == std::string::npos ? "." : path.substr(0, slash + 1);
  co_await print(directory);
  if (mode == "explicit") std::destroy_at(&directory);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  if (std::string{argv[1]} == "version") return std::printf("gcc %d\n", __GNUC__) < 0;
  boost::asio::io_context loop;
  boost::asio::co_spawn(loop, print_directory(argv[1], "/a/path/that/needs/the/heap/file"),
                        [](const std::exception_ptr&) {});
  loop.run();
}
