// The instantiation that product.h declares.
#include <string>

template class std::basic_string<char>;
