// With LD_PRELOAD, adds CLOCK_SHIFT_SECONDS to the wall time of one process.
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t id, struct timespec* now) {
  const int result = (int)syscall(SYS_clock_gettime, id, now);
  const char* shift = getenv("CLOCK_SHIFT_SECONDS");
  if (result == 0 && id == CLOCK_REALTIME && shift != NULL) now->tv_sec += atol(shift);
  return result;
}
