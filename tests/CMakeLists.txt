# A reduced case of the temporary that gcc 12 destroys twice. tests/e2e/test_memory_checker.py shows that the checked link detects it.
add_executable(double_destruction unit/double_destruction.cc)
target_link_libraries(double_destruction PRIVATE predastore_env)
predastore_checked_link(double_destruction env)
