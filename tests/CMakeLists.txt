# tests/e2e/test_memory_checker.py shows that the checked link detects this fault.
add_executable(double_free unit/double_free.cc)
predastore_compile(double_free O0)
predastore_link(double_free)
predastore_checked_link(double_free)
