#pragma once

// libgfshare's header lacks C linkage.
extern "C" {
#include <libgfshare.h>
}
