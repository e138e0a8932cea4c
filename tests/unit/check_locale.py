"""Whether the tests run under a locale with decimal commas (tests/surroundings.cmake)."""
import locale
import sys

try:
    locale.setlocale(locale.LC_ALL, "")
except locale.Error as error:
    print(f"{error}: install the package `locales` and run cmake again")
    sys.exit(77)
assert locale.str(1.5) == "1,5", locale.str(1.5)
