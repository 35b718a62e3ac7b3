"""Applies the exported model in this folder to raw text and images.

    pip install "numpy<3" "onnxruntime<2" "pillow<14" "tokenizers<2"
    python predict.py records.csv
    python predict.py one.png two.jpg

DICOM also needs: pip install "pydicom<4" "pylibjpeg[all]<3"

A CSV file needs a header with the model's columns, and names images relative to itself. In a program:

    from predict import Model
    Model().predict([{"note": "Chest pain since noon", "age": 61}])
"""

from __future__ import annotations

import csv
import hashlib
import importlib
import io
import itertools
import json
import math
import re
import sys
import unicodedata
import zlib
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any, BinaryIO

import numpy as np
import onnxruntime

Embed = Callable[[str], Any]

MISSING_WORDS = {"", "na", "n/a", "#n/a", "#nv", "nan", "null", "none", "nil", "(null)", "\\n", "-", "--", ".", "?"}
NUMBER_TYPES = {"tensor(float)": np.float32, "tensor(double)": np.float64}
# Thai, Lao, Burmese, Khmer and the Tai scripts.
UNSPACED = re.compile(
    r"([\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u1950-\u19df\u1a20-\u1aaf\ua9e0-\ua9ff\uaa60-\uaadf]+)"
)
BITS_PER_SAMPLE, PHOTOMETRIC, ORIENTATION, EXTRA_SAMPLES = 258, 262, 274, 338
DICOM_PACKAGES = '"pydicom<4" "pylibjpeg[all]<3"'
# With one sample for each pixel, and with three.
DICOM_COLORS = [
    {"MONOCHROME1", "MONOCHROME2", "PALETTE COLOR"},
    {"RGB", "YBR_FULL", "YBR_FULL_422", "YBR_ICT", "YBR_RCT"},
]


class UnreadImage(ValueError):
    """An image that this script cannot read as the node does."""


def pieces_of(word: str) -> list[str]:
    """Replaces each run without spaces by its pairs of neighboring letters, with their marks."""
    pieces: list[str] = []
    for place, part in enumerate(UNSPACED.split(word)):
        starts = [at for at, c in enumerate(part) if at == 0 or unicodedata.category(c)[0] != "M"] if place % 2 else []
        pairs = [part[start:end] for start, end in zip(starts, [*starts, len(part)][2:], strict=False)]
        pieces += pairs or [part]
    return [piece for piece in pieces if piece]


def hashed_words(text: str, width: int, version: int = 2) -> Any:
    """Adds 1 or -1 for each distinct word. Every Chinese or Japanese character is a word."""
    spaced = "".join(
        f" {c} "
        if "\u3040" <= c <= "\u30ff" or "\u3400" <= c <= "\u9fff"
        else c
        if unicodedata.category(c)[0] in "LMN"
        else " "
        for c in unicodedata.normalize("NFKC", text).lower()
    )
    words = spaced.split()
    sums = np.zeros(width)
    for word in set(words if version == 1 else itertools.chain.from_iterable(map(pieces_of, words))):
        code = zlib.crc32(word.encode())
        sums[(code >> 1) % width] += -1 if code & 1 else 1
    return sums


def text_encoder(graph: Any, recipe: Mapping[str, Any], rules: bytes) -> Embed:
    """Averages the outputs of all tokens. A long text is read in several windows."""
    from tokenizers import Tokenizer

    # Versions 0 and 1 have different methods for this, but read the same file. Only 1 has to compile it.
    tokenizer: Any = Tokenizer.from_str(json.dumps({**json.loads(rules), "truncation": None, "padding": None}))
    if hasattr(tokenizer, "compile"):
        tokenizer = tokenizer.compile()

    word, framed = tokenizer.encode("a", add_special_tokens=False).ids, tokenizer.encode("a").ids
    start = framed.index(word[0])
    before, after = framed[:start], framed[start + len(word) :]

    def embed(text: str) -> Any:
        ids = tokenizer.encode(text, add_special_tokens=False).ids
        count = max(1, math.ceil(len(ids) / (recipe["windowTokens"] - len(before) - len(after))))
        sums = np.zeros(recipe["width"])
        for first, end in itertools.pairwise(i * len(ids) // count for i in range(count + 1)):
            window = np.array([before + ids[first:end] + after], dtype=np.int64)
            feeds = {"input_ids": window, "attention_mask": np.ones_like(window), "token_type_ids": 0 * window}
            [output] = graph.run([recipe["output"]], {one.name: feeds[one.name] for one in graph.get_inputs()})
            sums += window.size * output.reshape(-1, recipe["width"]).mean(axis=0)
        return sums

    return embed


def bytes_within(values: Any, low: float, high: float) -> Any:
    """Maps a range to the bytes from 0 to 255."""
    if not low < high:
        return np.where(values > low, 255, 0).astype(np.uint8)
    return np.floor((np.clip(values, low, high) - float(low)) * 255 / (float(high) - float(low)) + 0.5).astype(np.uint8)


def optional(package: str, needed_by: str, install: str) -> Any:
    try:
        return importlib.import_module(package)
    except ImportError:
        raise UnreadImage(f"{needed_by} needs another package: pip install {install}") from None


def stretched(samples: Any) -> Any:
    """Reduces [height, width, channels] of 16 bits to bytes, by the range of the visible pixels."""
    count = 1 if samples.shape[2] < 3 else 3
    colors, alpha = samples[..., :count], samples[..., count:] >> 8
    visible = colors[(alpha > 0).all(axis=2)]
    has_range = visible.size > 0 and visible.min() < visible.max()
    reduced = bytes_within(colors, *((visible.min(), visible.max()) if has_range else (0, 65535)))
    return reduced[..., 0] if samples.shape[2] == 1 else np.dstack([reduced, alpha]).astype(np.uint8)


def pillow_picture(content: bytes, version: int) -> Any:
    """Returns an upright image of 8 bits."""
    from PIL import Image, ImageOps

    with Image.open(io.BytesIO(content), formats=["PNG", "JPEG", "TIFF", "WEBP", "BMP"]) as opened:
        if opened.format != "JPEG" and opened.format != "MPO" and getattr(opened, "n_frames", 1) > 1:
            raise UnreadImage("It has several pages or frames.")
        tags = dict(getattr(opened, "tag_v2", {}))
        is_png = opened.format == "PNG"
        opened.load()
        # The node reads the orientation from Exif only.
        for other in ("xmp", "XML:com.adobe.xmp", "Raw profile type exif"):
            opened.info.pop(other, None)
        orientation = tags.get(ORIENTATION) or opened.getexif().get(ORIENTATION, 1)
        image = ImageOps.exif_transpose(opened)

    if image.mode.startswith("I"):
        deep = np.asarray(image).astype(np.int64)
        alpha = np.where(deep == image.info.get("transparency", -1), 0, 65535)
        deep = np.dstack([65535 - deep if tags.get(PHOTOMETRIC) == 0 else deep, alpha])
        return Image.fromarray((deep >> 8).astype(np.uint8) if version == 1 else stretched(deep))
    if version == 1 or not (content[24] == 16 if is_png else 16 in tags.get(BITS_PER_SAMPLE, ())):
        return image

    # Pillow has kept only the upper byte of each color.
    if 1 in tags.get(EXTRA_SAMPLES, ()):
        raise UnreadImage("It is a 16-bit TIFF with premultiplied alpha. Use `althing model predict`.")
    codecs = optional("imagecodecs", "A 16-bit image with color or alpha", "imagecodecs")
    samples = codecs.png_decode(content) if is_png else codecs.tiff_decode(content)
    image = Image.fromarray(stretched(samples[..., : len(image.mode)] if tags else samples))
    image.getexif()[ORIENTATION] = orientation
    return ImageOps.exif_transpose(image)


def looked_up(values: Any, descriptor: Any, data: Any, is_signed: bool, order: str) -> tuple[Any, int]:
    """Applies a DICOM lookup table. Returns the entries, and the largest one possible."""
    count, first, bits = descriptor[0] % 2**16 or 2**16, descriptor[1] % 2**16, descriptor[2]
    first -= 2**16 if is_signed and first >= 2**15 else 0
    if isinstance(data, bytes):
        data = np.frombuffer(data, "u1" if len(data) < 2 * count else f"{order}u2", count)
    entries = np.atleast_1d(data).astype(np.int64)[:count] % 2**16
    places = np.clip(np.floor(values) - first, 0, count - 1).astype(np.int64)
    return entries[places], 2**bits - 1 if entries.max() < 2**bits else 65535


def dicom_grey(scan: Any, stored: Any, order: str) -> Any:
    """Rescales the stored values, and applies the first window, the first table, or else the image's own range."""

    def holder_of(group: str) -> Any:
        lists = [scan.get(name) for name in ("PerFrameFunctionalGroupsSequence", "SharedFunctionalGroupsSequence")]
        return next((groups[0].get(group)[0] for groups in lists if groups and groups[0].get(group)), scan)

    def first(holder: Any, name: str, default: Any) -> Any:
        value = holder.get(name)
        value = value[0] if isinstance(value, Sequence) and len(value) > 0 else value
        return default if value in (None, "") else float(value)

    def rescaled(values: Any) -> Any:
        holder = holder_of("PixelValueTransformationSequence")
        for table in holder.get("ModalityLUTSequence") or []:
            return looked_up(values, table.LUTDescriptor, table.LUTData, is_signed, order)[0]
        return values * first(holder, "RescaleSlope", 1.0) + first(holder, "RescaleIntercept", 0.0)

    is_signed = scan.PixelRepresentation == 1
    possible = rescaled(np.arange(2**scan.BitsStored) - is_signed * 2 ** (scan.BitsStored - 1))
    values, holder = rescaled(stored), holder_of("FrameVOILUTSequence")
    center, width = first(holder, "WindowCenter", None), first(holder, "WindowWidth", 0)
    if center is not None and width > 0:
        shape = holder.get("VOILUTFunction") or "LINEAR"
        if shape == "SIGMOID":
            return bytes_within(1 / (1 + np.exp(np.minimum(700, -4 * (values - center) / width))), 0, 1)
        if shape not in ("LINEAR", "LINEAR_EXACT"):
            raise UnreadImage("Its VOI LUT Function is unknown.")
        return bytes_within(values, center - width / 2, center + width / 2 - (shape == "LINEAR"))
    for table in holder.get("VOILUTSequence") or []:
        entries, top = looked_up(values, table.LUTDescriptor, table.LUTData, possible.min() < 0, order)
        return bytes_within(entries, 0, top)

    ends = [scan.get(name) for name in ("PixelPaddingValue", "PixelPaddingRangeLimit")]
    ends = [(end + is_signed * 2**15) % 2**16 - is_signed * 2**15 for end in ends if end is not None]
    is_shown = (stored < min(ends, default=math.inf)) | (stored > max(ends, default=-math.inf))
    shown = possible if scan.BitsStored <= 8 else values[is_shown]
    return bytes_within(values, shown.min(), shown.max()) if shown.size else np.zeros(values.shape, np.uint8)


def dicom_picture(content: bytes) -> Any:
    """Returns a DICOM image as a viewer shows it."""
    from PIL import Image

    scan = optional("pydicom", "DICOM", DICOM_PACKAGES).dcmread(io.BytesIO(content))
    if "PixelData" not in scan:
        raise UnreadImage("It is a DICOM file without pixels of 8 or 16 bits.")
    if int(scan.get("NumberOfFrames") or 1) > 1:
        raise UnreadImage("It has several pages or frames.")
    colors, is_color = scan.PhotometricInterpretation, scan.SamplesPerPixel == 3
    is_known = colors in DICOM_COLORS[is_color] and scan.BitsAllocated in ((8,) if is_color else (8, 16))
    if not is_known or scan.HighBit != scan.BitsStored - 1:
        raise UnreadImage("It is an unsupported variant of DICOM, such as 32-bit gray or 16-bit color.")

    syntax = scan.file_meta.TransferSyntaxUID
    # The decoders of the JPEG families make up the rest of a stream that is cut.
    if "JPEG" in syntax.name and b"\xff\xd9" not in scan.PixelData[-8:]:
        raise UnreadImage("It is damaged.")
    try:
        stored = scan.pixel_array.astype(np.int64)
    except RuntimeError:
        raise UnreadImage(f"It is damaged, or its compression needs: pip install {DICOM_PACKAGES}") from None
    if stored.ndim != 2 + is_color:
        raise UnreadImage("It has several pages or frames.")
    if is_color:
        return Image.fromarray(stored.astype(np.uint8))

    order = "<" if syntax.is_little_endian else ">"
    if colors == "PALETTE COLOR":
        names = [f"{color}PaletteColorLookupTable" for color in ("Red", "Green", "Blue")]
        if any(f"{name}Data" not in scan for name in names):
            raise UnreadImage("It is DICOM with a segmented palette, which is not supported.")
        tables = [(scan.get(f"{name}Descriptor"), scan.get(f"{name}Data")) for name in names]
        planes = [looked_up(stored, ends, data, scan.PixelRepresentation == 1, order) for ends, data in tables]
        return Image.fromarray(np.dstack([bytes_within(entries, 0, top) for entries, top in planes]))
    grey = dicom_grey(scan, stored, order)
    is_inverted = colors == "MONOCHROME1" or scan.get("PresentationLUTShape") == "INVERSE"
    return Image.fromarray(255 - grey if is_inverted else grey)


def decode_image(path: str | BinaryIO, pixels: int, version: int = 2) -> Any:
    """Returns [pixels, pixels, 3]. The node computes the same bytes, except where JPEG decoders round differently."""
    from PIL import Image, UnidentifiedImageError

    content = Path(path).read_bytes() if isinstance(path, str) else path.read()
    try:
        image = dicom_picture(content) if content[128:134] == b"DICM\x02\0" else pillow_picture(content, version)
    except UnreadImage as error:
        raise UnreadImage(f"{path}: {error}") from None
    except UnidentifiedImageError:
        raise UnreadImage(f"{path}: It is not a readable PNG, JPEG, TIFF, WebP, BMP or DICOM file.") from None
    except (AttributeError, OSError, ValueError) as error:
        raise UnreadImage(f"{path}: It is damaged.") from error
    flat = Image.alpha_composite(Image.new("RGBA", image.size, "white"), image.convert("RGBA")).convert("RGB")
    # The node resizes rows first. Left to itself, Pillow 13 may begin with the columns.
    narrow = flat.resize((pixels, flat.height), Image.Resampling.BICUBIC)
    return np.asarray(narrow.resize((pixels, pixels), Image.Resampling.BICUBIC))


def image_encoder(graph: Any, recipe: Mapping[str, Any]) -> Embed:
    """Takes a transformer's class token, or the mean of a convolutional network's last map."""

    def embed(path: str) -> Any:
        rgb = decode_image(path, recipe["pixels"], recipe["version"])
        planes = ((rgb / 255 - recipe["mean"]) / recipe["deviation"]).transpose(2, 0, 1)
        [output] = graph.run([recipe["output"]], {graph.get_inputs()[0].name: planes[None].astype(np.float32)})
        return output[0].mean(axis=(1, 2)) if output.ndim == 4 else output.reshape(-1, recipe["width"])[0]

    return embed


def open_encoder(folder: Path, column: Mapping[str, Any]) -> Embed:
    """Loads a column's encoder, and verifies its files against the hash that the model pins."""
    if "encoder" not in column:
        return lambda text: hashed_words(text, column["width"], column.get("version", 1))
    pinned = column["encoder"]["sha256"]

    def verified(name: str, digest: str) -> bytes:
        path = folder / f"encoder-{pinned[:8]}.{name}"
        content = path.read_bytes()
        if hashlib.sha256(content).hexdigest() != digest:
            raise ValueError(f"{path} is not the file that the model was trained with. Export the model again.")
        return content

    recipe = json.loads(verified("encoder.json", pinned))
    files = {name: verified(name, digest) for name, digest in recipe["files"].items()}
    options = onnxruntime.SessionOptions()
    # A graph that was converted at another image size would warn of each result's shape.
    options.log_severity_level = 3
    graph = onnxruntime.InferenceSession(files["model.onnx"], options)
    if recipe["kind"] == "text":
        return text_encoder(graph, recipe, files["tokenizer.json"])
    return image_encoder(graph, recipe)


class Model:
    """The private model with its public encoders."""

    def __init__(self, folder: str | Path = Path(__file__).parent) -> None:
        self._head = onnxruntime.InferenceSession(str(Path(folder) / "model.onnx"))
        metadata = self._head.get_modelmeta().custom_metadata_map
        self.outputs: list[str] = json.loads(metadata["althing.outputs"])
        self.columns = {one["name"]: one for one in json.loads(metadata["althing.records"])["features"]["columns"]}
        self._encoders = {name: open_encoder(Path(folder), one) for name, one in self.columns.items() if "width" in one}

    def predict(self, records: Sequence[Mapping[str, Any]], image_folder: str | Path = ".") -> Any:
        """Returns [records, outputs]. None is a missing value, and a record that the node would refuse yields NaN."""
        feeds = {}
        for one in self._head.get_inputs():
            cells = [record[one.name] for record in records]
            texts = ["" if cell is None else unicodedata.normalize("NFC", str(cell)).strip() for cell in cells]
            if one.name in self._encoders:
                values: list[Any] = [
                    self._embedding(one.name, text, Path(image_folder) / str(cell))
                    for text, cell in zip(texts, cells, strict=True)
                ]
            elif one.type in NUMBER_TYPES:
                codes = MISSING_WORDS | {code.lower() for code in self.columns[one.name].get("missingValues", [])}
                values = [[math.nan if text.lower() in codes else float(text)] for text in texts]
            else:
                values = [[text] for text in texts]
            feeds[one.name] = np.array(values, dtype=NUMBER_TYPES.get(one.type, object))
        return self._head.run(None, feeds)[0]

    def _embedding(self, name: str, cell: str, image: Path) -> Any:
        column = self.columns[name]
        is_image = column["kind"] == "image"
        codes = {"", *(code.lower() for code in column.get("missingValues", [])), *(MISSING_WORDS if is_image else ())}
        if cell.lower() in codes:
            return np.zeros(column["width"])
        sums = self._encoders[name](str(image) if is_image else cell)
        return sums / (np.linalg.norm(sums) or 1)


def main(paths: Sequence[str]) -> None:
    if not paths:
        sys.exit(__doc__)
    model = Model()
    writer = csv.writer(sys.stdout, lineterminator="\n")

    if len(paths) == 1 and paths[0].lower().endswith(".csv"):
        csv.field_size_limit(2**21)
        with open(paths[0], newline="", encoding="utf-8-sig") as file:
            records = csv.DictReader(file)
            lacking = [name for name in model.columns if name not in (records.fieldnames or [])]
            if lacking:
                sys.exit(f"{paths[0]} lacks the columns {', '.join(lacking)}.")
            writer.writerow(model.outputs)
            for record in records:
                writer.writerows(model.predict([record], Path(paths[0]).parent))
        return

    if [column["kind"] for column in model.columns.values()] != ["image"]:
        sys.exit(f"Give one CSV file with the columns {', '.join(model.columns)}.")
    writer.writerow(["file", *model.outputs])
    for path in paths:
        writer.writerow([path, *model.predict([dict.fromkeys(model.columns, path)])[0]])


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except UnreadImage as error:
        sys.exit(str(error))
