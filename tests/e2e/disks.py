"""Disks for tests: each is a tmpfs or an ext4 in a private mount namespace, and can be moved
between mount points, copied and discarded. Requires root."""
import ctypes
import fcntl
import functools
import os
import pathlib
import shutil
import struct
import subprocess
import tempfile
import unittest

CLONE_NEWNS = 0x20000
EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2


@functools.cache
def enter_mount_namespace():
    """Hides later mounts from other processes, or skips the test if that is not permitted."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        raise unittest.SkipTest(f"no mount namespace: {os.strerror(ctypes.get_errno())}")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)


def mount(*arguments):
    enter_mount_namespace()
    subprocess.run(["mount", "--no-mtab", *arguments], check=True)


def mount_tmpfs(point, options="size=1g"):
    point.mkdir(parents=True, exist_ok=True)
    mount("-t", "tmpfs", "-o", f"mode=755,{options}", "disk", point)


def unmount(point):
    subprocess.run(["umount", "--no-mtab", "--lazy", point], check=True)


def try_unmount(point):
    """Fails while a process has a file of the mount open."""
    done = subprocess.run(["umount", "--no-mtab", point], capture_output=True, check=False)
    return done.returncode == 0


def mount_ext4(point, size="1G"):
    image = point.with_suffix(".img")
    subprocess.run(["truncate", f"--size={size}", image], check=True)
    subprocess.run(["mkfs.ext4", "-q", "-m0", "-J", "size=4", image], check=True)
    mount("-o", "loop,noinit_itable", image, point)
    image.unlink()


class Disk:
    """A file system whose files stay accessible at `path`, below `shelf`, while it is detached."""

    def __init__(self, shelf, copy_of=None, is_broken=False, is_ext4=False, size="1G"):
        """A broken disk has no files and rejects all writes."""
        self.path = pathlib.Path(tempfile.mkdtemp(prefix="disk-", dir=shelf))
        self.is_broken = is_broken
        if is_ext4:
            mount_ext4(self.path, size)
        else:
            mount_tmpfs(self.path, f"size={size},ro" if is_broken else f"size={size}")
        if copy_of:
            shutil.copytree(copy_of, self.path, symlinks=True, dirs_exist_ok=True)

    def mount_at(self, point):
        point.mkdir(parents=True, exist_ok=True)
        mount("--bind", self.path, point)

    def break_down(self):
        """From now on, every access to this ext4 fails with EIO."""
        assert self.path.is_mount(), "the call would stop the file system that contains the path"
        descriptor = os.open(self.path, os.O_RDONLY)
        fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
        os.close(descriptor)
        self.is_broken = True

    def discard(self):
        unmount(self.path)
