"""Prints how glibc's iconv decodes each character set that an SPSS, Stata or SAS file can have, as gzipped JSON.

Release 0.4.0 decoded these files with iconv. Node.js lacks some of its character sets, and maps others differently.

The output is a list of objects with `names` and `first`. `first` has an entry for each byte: its text, null if it is
invalid, or another such list for the byte that must follow. Trailing nulls are left out.
"""

import ctypes
import errno
import gzip
import json
import sys

# glibc's name comes first, and other spellings follow. Case and punctuation do not matter.
CHARSETS = [
    *(f"CP{number} IBM{number} WINDOWS-{number}" for number in (437, 737, 775, 850, 852, 855, 857, 858, 860, 861)),
    *(f"CP{number} IBM{number} WINDOWS-{number}" for number in (862, 863, 864, 865, 866, 869, 874, 921, 922, 1129)),
    *(f"WINDOWS-{number} CP{number}" for number in range(1250, 1259)),
    *(f"ISO-8859-{number}" for number in (3, 4, 5, 7, 10, 11, 13, 14, 16)),
    "ISO-8859-1 LATIN1",
    "ISO-8859-2 LATIN2",
    "ISO-8859-6 ASMO-708",
    "ISO-8859-8 ISO-8859-8-I",
    "ISO-8859-9 LATIN5",
    "ISO-8859-15 LATIN9",
    "US-ASCII ASCII ANSI_X3.4-1968",
    "IBM037 CP037",
    "KOI8-R",
    "KOI8-U",
    "TIS-620",
    "MACINTOSH MACROMAN",
    "MAC-CENTRALEUROPE",
    "MAC-CYRILLIC X-MAC-CYRILLIC MACUKRAINE",
    "MAC-IS MACICELAND",
    "CP932 WINDOWS-31J MS932",
    "SHIFT_JIS SJIS",
    "SHIFT_JISX0213",
    "EUC-JP",
    "GBK CP936 WINDOWS-936 MS936",
    "GB2312 EUC-CN",
    "BIG5 CP950",
    "EUC-TW",
    "EUC-KR",
    "CP949 UHC",
    "CP1361 JOHAB",
]

libc = ctypes.CDLL(None, use_errno=True)
libc.iconv_open.restype = ctypes.c_ssize_t
libc.iconv.restype = ctypes.c_ssize_t
output = ctypes.create_string_buffer(64)


def decode(converter: ctypes.c_void_p, sequence: bytes) -> str | int:
    """Returns the text, or errno."""
    source, length = ctypes.c_char_p(sequence), ctypes.c_size_t(len(sequence))
    target, room = ctypes.c_void_p(ctypes.addressof(output)), ctypes.c_size_t(len(output))
    result = libc.iconv(converter, *map(ctypes.byref, (source, length, target, room)))
    error = ctypes.get_errno()
    # Hebrew and Vietnamese hold a letter back, in case an accent follows.
    libc.iconv(converter, None, None, ctypes.byref(target), ctypes.byref(room))
    return error if result < 0 else output.raw[: len(output) - room.value].decode()


def list_entries(converter: ctypes.c_void_p, prefix: bytes) -> list[object]:
    # Only the EUC encodings have longer sequences, and their further bytes are at least 0xA1.
    lowest = 0xA1 if len(prefix) >= 2 else 0
    entries: list[object] = [None] * lowest
    for byte in range(lowest, 256):
        sequence = prefix + bytes([byte])
        found = decode(converter, sequence)
        if found == errno.EINVAL:
            following = list_entries(converter, sequence)
            entries.append(following if following or not prefix else None)
        else:
            entries.append(found if isinstance(found, str) else None)
    while entries and entries[-1] is None:
        entries.pop()
    return entries


def tabulate(names: list[str]) -> dict[str, object]:
    converter = libc.iconv_open(b"UTF-8", names[0].encode())
    if converter == -1:
        sys.exit(f"This system's iconv lacks {names[0]}.")
    return {"names": names, "first": list_entries(ctypes.c_void_p(converter), b"")}


if __name__ == "__main__":
    text = json.dumps([tabulate(names.split()) for names in CHARSETS], ensure_ascii=False, separators=(",", ":"))
    sys.stdout.buffer.write(gzip.compress(text.encode(), mtime=0))
