// LD_PRELOAD library that advances the wall clock of one process by as many days as the file
// $SHIFTED_CLOCK has bytes. It never allocates, because jemalloc reads the clock while it starts.
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec* now) {
  if (syscall(SYS_clock_gettime, clock, now) != 0) return -1;
  if (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE) return 0;
  const char* path = getenv("SHIFTED_CLOCK");
  struct stat file;
  if (path != NULL && stat(path, &file) == 0) now->tv_sec += file.st_size * 86400;
  return 0;
}

time_t time(time_t* result) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (result != NULL) *result = now.tv_sec;
  return now.tv_sec;
}
