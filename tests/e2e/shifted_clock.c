// LD_PRELOAD library that advances the wall clock of one process by as many days as the file
// $SHIFTED_CLOCK has bytes, and sets it back likewise by $SHIFTED_CLOCK_BACK. It never allocates,
// because jemalloc reads the clock while it starts.
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static time_t shift_seconds(const char* variable) {
  const char* path = getenv(variable);
  struct stat file;
  return path != NULL && stat(path, &file) == 0 ? file.st_size * 86400 : 0;
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  if (syscall(SYS_clock_gettime, clock, now) != 0) return -1;
  if (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE) return 0;
  now->tv_sec += shift_seconds("SHIFTED_CLOCK") - shift_seconds("SHIFTED_CLOCK_BACK");
  return 0;
}

time_t time(time_t* result) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (result != NULL) *result = now.tv_sec;
  return now.tv_sec;
}
