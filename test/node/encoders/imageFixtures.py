"""Writes imageFixtures.json: small image files, and the squares that Pillow and Hugging Face's processor make of them.

    pip install imagecodecs numpy onnxruntime pillow pypng tifffile transformers
    PYTHONPATH=. python test/node/encoders/imageFixtures.py
"""

import base64
import io
import json
import struct
from pathlib import Path
from typing import Any

import numpy as np
import png
import tifffile
from PIL import Image
from transformers import BitImageProcessor

from node.encoders.predict import decode_image

PIXELS = 6
ROWS, COLUMNS = np.mgrid[:9, :13]
NOISE = np.random.default_rng(0).integers(0, 40, (9, 13, 4))
RGBA = (np.dstack([17 * COLUMNS, 26 * ROWS, 210 * (ROWS + COLUMNS < 8), 10 * (ROWS + COLUMNS)]) + NOISE).astype("u1")
RGB, WIDE = RGBA[..., :3], RGBA.astype("u2") * 256 + 200
TWELVE_BITS = RGBA.astype("u2") * 15 + 100


def saved(mode: str, kind: str, orientation: int = 0, **options: Any) -> bytes:
    image = Image.fromarray(WIDE[..., 0]) if mode == "I;16" else Image.fromarray(RGBA if "A" in mode else RGB)
    if orientation:
        options["exif"] = Image.Exif()
        options["exif"][0x112] = orientation
    file = io.BytesIO()
    (image.quantize(12) if mode == "P" else image.convert(mode)).save(file, kind, **options)
    return file.getvalue()


def png_of(samples: Any, **options: Any) -> bytes:
    file = io.BytesIO()
    png.Writer(13, 9, **options).write(file, samples.reshape(9, -1).tolist())
    return file.getvalue()


def tiff_of(samples: Any, **options: Any) -> bytes:
    file = io.BytesIO()
    tifffile.imwrite(file, samples, **options)
    return file.getvalue()


def bmp_of(compression: int = 0, masks: tuple[int, ...] = (0, 0, 0, 0), height: int = 9) -> bytes:
    """Returns 32 bits a pixel, under the longest header."""
    header = struct.pack("<IiiHHI20x4I68x", 124, 13, height, 1, 32, compression, *masks)
    return struct.pack("<2sI4xI", b"BM", 138 + RGBA.size, 138) + header + bytes(RGBA.data)


GRAY_12, RGB_12 = TWELVE_BITS[..., 0], TWELVE_BITS[..., :3]
READ = {
    **{f"PNG {mode}": saved(mode, "PNG") for mode in ["RGB", "RGBA", "L", "LA", "1", "I;16", "P"]},
    "PNG with a transparent palette entry": saved("P", "PNG", transparency=2),
    "PNG of 16-bit RGBA": png_of(WIDE, greyscale=False, alpha=True, bitdepth=16),
    "PNG interlaced": png_of(RGB, greyscale=False, interlace=True),
    "PNG interlaced, of 2 bits": png_of(RGB[..., 0] >> 6, greyscale=True, bitdepth=2, interlace=True),
    "PNG turned": saved("RGB", "PNG", 6),
    **{f"JPEG of orientation {turn}": saved("RGB", "JPEG", turn, optimize=True) for turn in range(1, 9)},
    "JPEG gray": saved("L", "JPEG"),
    "JPEG progressive": saved("RGB", "JPEG", progressive=True),
    "WebP lossy": saved("RGB", "WEBP"),
    "WebP lossless, with alpha": saved("RGBA", "WEBP", lossless=True),
    "WebP turned": saved("RGB", "WEBP", 8),
    **{f"TIFF {mode}": saved(mode, "TIFF", compression="tiff_lzw") for mode in ["RGB", "RGBA", "LA", "1", "I;16", "P"]},
    "TIFF turned": saved("RGB", "TIFF", 3),
    "TIFF big-endian, in strips": tiff_of(WIDE[..., 0], byteorder=">", rowsperstrip=2),
    "TIFF with a predictor": tiff_of(RGB, photometric="rgb", compression="zlib", predictor=True),
    "TIFF gray in tiles": tiff_of(RGB[..., 0], tile=(16, 16), compression="zlib"),
    "TIFF with white as zero": tiff_of(RGB[..., 0], photometric="miniswhite"),
    "PNG of 12 bits in 16": png_of(GRAY_12, greyscale=True, bitdepth=16),
    "PNG of 12 bits in 16, in color": png_of(RGB_12, greyscale=False, bitdepth=16),
    "PNG of 16 bits with alpha": png_of(WIDE[..., 2:], greyscale=True, alpha=True, bitdepth=16),
    "PNG of 16 bits with a transparent gray": png_of(GRAY_12, greyscale=True, bitdepth=16, transparent=GRAY_12.max()),
    "PNG of one 16-bit value": png_of(0 * GRAY_12 + 60_000, greyscale=True, bitdepth=16),
    "TIFF of 12 bits in 16": tiff_of(GRAY_12),
    "TIFF of 12 bits in 16, with white as zero": tiff_of(GRAY_12, photometric="miniswhite"),
    "TIFF of 12 bits in 16, in color, turned": tiff_of(RGB_12, photometric="rgb", extratags=[(274, "H", 1, 6)]),
    **{f"BMP {mode}": saved(mode, "BMP") for mode in ["RGB", "RGBA", "L", "1", "P"]},
    "BMP with a long header, from the top": bmp_of(height=-9),
    "BMP with alpha": bmp_of(3, (0xFF0000, 0xFF00, 0xFF, 0xFF000000)),
}
FRAMES: dict[str, Any] = {"save_all": True, "append_images": [Image.new("RGB", (13, 9))]}
REFUSED = {
    **{f"{kind} of two frames": (saved("RGB", kind, **FRAMES), "pages") for kind in ["PNG", "WEBP", "TIFF"]},
    "JPEG in CMYK": (saved("CMYK", "JPEG"), "variant"),
    "TIFF with PackBits": (saved("L", "TIFF", compression="packbits"), "variant"),
    "TIFF in color tiles": (tiff_of(RGB, photometric="rgb", tile=(16, 16), compression="zlib"), "variant"),
    "TIFF in planes": (tiff_of(RGB.transpose(2, 0, 1), photometric="rgb", planarconfig="separate"), "variant"),
    "BigTIFF": (tiff_of(RGB[:1, :1, 0], bigtiff=True), "variant"),
    "TIFF of signed samples": (tiff_of(np.ones((1, 1), "i2")), "depth"),
    "TIFF of floating-point samples": (tiff_of(np.ones((1, 1), "f4")), "depth"),
    "GIF": (saved("1", "GIF"), "gif"),
    "JPEG 2000": (saved("L", "JPEG2000"), "jpeg2000"),
    "AVIF": (saved("L", "AVIF"), "heif"),
    "BMP with other masks": (bmp_of(3, (0xFF, 0xFF00, 0xFF0000, 0)), "variant"),
    "BMP that holds a JPEG": (bmp_of(4), "variant"),
}


def text_of(content: bytes) -> str:
    return base64.b64encode(content).decode()


def squares_of(file: bytes) -> dict[str, str]:
    earlier, square = (text_of(decode_image(io.BytesIO(file), PIXELS, version).tobytes()) for version in (1, 2))
    return {"square": square} | ({} if earlier == square else {"earlier": earlier})


def processed(pixels: int) -> str:
    """Applies DINOv2's processor to the whole image, up to where it divides by 255."""
    steps = {"do_center_crop": False, "do_rescale": False, "do_normalize": False}
    processor = BitImageProcessor(size={"height": pixels, "width": pixels}, **steps)
    return text_of(processor(Image.fromarray(RGB)).pixel_values[0].transpose(1, 2, 0).astype("u1").tobytes())


if __name__ == "__main__":
    fixtures = {
        "read": {name: {"file": text_of(file), **squares_of(file)} for name, file in READ.items()},
        "refused": {name: {"file": text_of(file), "fault": fault} for name, (file, fault) in REFUSED.items()},
        "processed": {pixels: processed(pixels) for pixels in [2, 9, 11, 28]},
    }
    Path(__file__).with_suffix(".json").write_text(json.dumps(fixtures, indent="\t") + "\n")
