"""Damages chosen bytes of an object in the shard files of running servers."""
import contextlib
import os

import harness


def damage_shard(directory, data):
    """Flips a bit of `data`, which must be in a data shard that is stored as it was uploaded."""
    def attempt():
        for path in harness.find_files(directory, "*.shard"):
            with contextlib.suppress(FileNotFoundError), path.open("r+b") as file:
                if (offset := file.read().find(data)) >= 0:
                    os.pwrite(file.fileno(), bytes([data[0] ^ 1]), offset)
                    return True
        return False

    harness.wait_for("a shard file has the data", attempt)
