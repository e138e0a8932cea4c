// To be preloaded into a server: syncs of the directory FAILING_DIRECTORY fail with EIO while that
// path exists.
#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int sync_unless_failing(long call, int fd) {
  struct stat file;
  struct stat failing;
  const char* path = getenv("FAILING_DIRECTORY");
  if (path != NULL && fstat(fd, &file) == 0 && stat(path, &failing) == 0 &&
      file.st_dev == failing.st_dev && file.st_ino == failing.st_ino) {
    errno = EIO;
    return -1;
  }
  return (int)syscall(call, fd);
}

int fsync(int fd) { return sync_unless_failing(SYS_fsync, fd); }
int fdatasync(int fd) { return sync_unless_failing(SYS_fdatasync, fd); }
