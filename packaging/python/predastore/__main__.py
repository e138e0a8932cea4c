"""The command `predastore`."""

import os
import signal
import sys
from typing import NoReturn

from predastore import PROGRAM


def main() -> NoReturn:
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)  # Python ignores it
    # Through a link with one of these names, the program imitates MinIO's.
    name = os.path.basename(sys.argv[0])
    os.execv(PROGRAM, [name if name in ("minio", "mc") else PROGRAM, *sys.argv[1:]])


if __name__ == "__main__":
    main()
