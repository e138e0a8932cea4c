#pragma once

// libmpack's header lacks C linkage, and defines `bool` for C89.
extern "C" {
#include <mpack.h>
}
#undef bool
