"""Applies the exported model in this folder to raw text and images.

    pip install "numpy<3" "onnxruntime<2" "pillow<14" "tokenizers<2"
    python predict.py records.csv
    python predict.py one.png two.jpg

A CSV file needs a header with the model's columns, and names images relative to itself. In a program:

    from predict import Model
    Model().predict([{"note": "Chest pain since noon", "age": 61}])
"""

from __future__ import annotations

import csv
import hashlib
import itertools
import json
import math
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


def hashed_words(text: str, width: int) -> Any:
    """Adds 1 or -1 for each distinct word. Every Chinese or Japanese character is a word."""
    spaced = "".join(
        f" {c} "
        if "\u3040" <= c <= "\u30ff" or "\u3400" <= c <= "\u9fff"
        else c
        if unicodedata.category(c)[0] in "LMN"
        else " "
        for c in unicodedata.normalize("NFKC", text).lower()
    )
    sums = np.zeros(width)
    for word in set(spaced.split()):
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


def decode_image(path: str | BinaryIO, pixels: int) -> Any:
    """Returns [pixels, pixels, 3]. The node computes the same bytes, except where JPEG decoders round differently."""
    from PIL import Image, ImageOps

    with Image.open(path) as opened:
        is_white_zero = getattr(opened, "tag_v2", {}).get(262) == 0  # TIFF's PhotometricInterpretation
        opened.load()
        # The node reads the orientation from Exif only.
        for other in ("xmp", "XML:com.adobe.xmp", "Raw profile type exif"):
            opened.info.pop(other, None)
        image = ImageOps.exif_transpose(opened)

    if image.mode.startswith("I"):
        deep = np.asarray(image)
        grey = 255 - (deep >> 8) if is_white_zero else deep >> 8
        if "transparency" in image.info:
            grey[deep == image.info["transparency"]] = 255
        image = Image.fromarray(grey.astype(np.uint8))
    flat = Image.alpha_composite(Image.new("RGBA", image.size, "white"), image.convert("RGBA")).convert("RGB")
    return np.asarray(flat.resize((pixels, pixels), Image.Resampling.BICUBIC))


def image_encoder(graph: Any, recipe: Mapping[str, Any]) -> Embed:
    """Takes a transformer's class token, or the mean of a convolutional network's last map."""

    def embed(path: str) -> Any:
        rgb = decode_image(path, recipe["pixels"])
        planes = ((rgb / 255 - recipe["mean"]) / recipe["deviation"]).transpose(2, 0, 1)
        [output] = graph.run([recipe["output"]], {graph.get_inputs()[0].name: planes[None].astype(np.float32)})
        return output[0].mean(axis=(1, 2)) if output.ndim == 4 else output.reshape(-1, recipe["width"])[0]

    return embed


def open_encoder(folder: Path, column: Mapping[str, Any]) -> Embed:
    """Loads a column's encoder, and verifies its files against the hash that the model pins."""
    if "encoder" not in column:
        return lambda text: hashed_words(text, column["width"])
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
    main(sys.argv[1:])
