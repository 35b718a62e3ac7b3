"""Writes dicomFixtures.json: small DICOM files, and the pixels that pydicom's own transforms make of them.

    pip install numpy pillow pydicom "pylibjpeg[all]" pyjpegls imagecodecs
    python test/node/encoders/dicomFixtures.py
"""

import base64
import io
import json
from pathlib import Path
from typing import Any

import imagecodecs
import numpy as np
from pydicom import Dataset, FileMetaDataset, dcmread, encaps, pixels, uid

SIDE = 6
RANDOM = np.random.default_rng(0)
DEEP = RANDOM.integers(200, 3000, (SIDE, SIDE)).astype("u2")
SIGNED = (DEEP.astype("i2") - 1500).astype("i2")
BYTES = RANDOM.integers(20, 200, (SIDE, SIDE)).astype("u1")
RGB = RANDOM.integers(0, 256, (SIDE, SIDE, 3)).astype("u1")
WINDOW = {"WindowCenter": 1500, "WindowWidth": 2000}
LUNGS = {"RescaleSlope": 0.5, "RescaleIntercept": -1024, "WindowCenter": [-400, 40], "WindowWidth": [900, 400]}


def item(**attributes: Any) -> list[Any]:
    one = Dataset()
    one.update(attributes)
    return [one]


def table(first: int, bits: int, entries: Any) -> list[Any]:
    [one] = item()
    one.add_new("LUTDescriptor", "SS" if first < 0 else "US", [len(entries), first, bits])
    one.add_new("LUTData", "OW", entries.astype("<u2").tobytes())
    return [one]


def scan(
    samples: Any = DEEP, colors: Any = "MONOCHROME2", syntax: Any = uid.ExplicitVRLittleEndian, **more: Any
) -> bytes:
    one = Dataset()
    one.SOPClassUID, one.PatientID = uid.SecondaryCaptureImageStorage, "P-01"
    one.set_pixel_data(samples, colors, 12 if samples.itemsize == 2 else 8)
    one.SOPInstanceUID = "1.2.3"
    if syntax in (uid.RLELossless, uid.JPEGLSLossless):
        one.compress(syntax, generate_instance_uid=False)
    one.update(more)
    one.file_meta.TransferSyntaxUID = syntax
    if uid.UID(syntax).is_compressed:
        one["PixelData"].VR = "OB"
    return saved(one)


def saved(one: Any) -> bytes:
    file = io.BytesIO()
    one.save_as(file, enforce_file_format=True)
    return file.getvalue()


def report() -> bytes:
    [one] = item(SOPClassUID=uid.BasicTextSRStorage, SOPInstanceUID="1.2.3", PatientID="P-01")
    one.file_meta = FileMetaDataset()
    one.file_meta.TransferSyntaxUID = uid.ExplicitVRLittleEndian
    return saved(one)


def shown(file: bytes, own_range: Any = None) -> Any:
    """Returns [SIDE, SIDE, 3]."""
    one = dcmread(io.BytesIO(file))
    stored = one.pixel_array
    if one.PhotometricInterpretation == "PALETTE COLOR":
        return pixels.apply_color_lut(stored, one) / 257
    if stored.ndim == 3:
        return stored

    values = pixels.apply_modality_lut(stored, one)
    if "WindowCenter" in one:
        values = pixels.apply_windowing(values, one)
        low, high = pixels.apply_windowing(np.array([-1e5, 1e5]), one)
    elif "VOILUTSequence" in one:
        values, low, high = pixels.apply_voi(values, one), 0, 2 ** one.VOILUTSequence[0].LUTDescriptor[2] - 1
    else:
        low, high = own_range or (values.min(), values.max())
    gray = np.clip((values - float(low)) / (float(high) - float(low)), 0, 1) * 255
    return np.dstack([255 - gray if one.PhotometricInterpretation == "MONOCHROME1" else gray] * 3)


def stream(encoded: bytes, fragments: int = 1) -> dict[str, bytes]:
    return {"PixelData": encaps.encapsulate([bytes(encoded)], fragments)}


J2K = imagecodecs.jpeg2k_encode(DEEP, codecformat="j2k", bitspersample=12, reversible=True)
LOSSLESS = imagecodecs.jpeg8_encode(DEEP, lossless=True, predictor=1, bitspersample=12)
PALETTE = {
    f"{color}PaletteColorLookupTable{part}": value
    for color in ("Red", "Green", "Blue")
    for part, value in [("Descriptor", [100, 50, 16]), ("Data", RANDOM.integers(0, 2**16, 100).astype("<u2").tobytes())]
}
PADDED = np.where(np.eye(SIDE), 4095, DEEP).astype("u2")
UNPADDED = PADDED[PADDED < 4095]
GROUPS = item(
    PixelValueTransformationSequence=item(RescaleSlope=0.5, RescaleIntercept=-1024),
    FrameVOILUTSequence=item(WindowCenter=-400, WindowWidth=900),
)

READ = {
    "without a window": scan(),
    "with a window": scan(**WINDOW),
    "rescaled, with two windows": scan(**LUNGS),
    "signed": scan(SIGNED, WindowCenter=-100, WindowWidth=1500),
    "with a negative slope": scan(RescaleSlope=-2, RescaleIntercept=0),
    "in MONOCHROME1": scan(colors="MONOCHROME1", **WINDOW),
    "in MONOCHROME1, stated twice": scan(colors="MONOCHROME1", PresentationLUTShape="INVERSE"),
    "with a narrow window": scan(DEEP % 8, WindowCenter=4, WindowWidth=4),
    "with an exact window": scan(DEEP % 8, WindowCenter=4, WindowWidth=4, VOILUTFunction="LINEAR_EXACT"),
    "with a threshold": scan(WindowCenter=1500, WindowWidth=1),
    "with a sigmoid window": scan(VOILUTFunction="SIGMOID", **WINDOW),
    "with a table for a window": scan(DEEP >> 5, VOILUTSequence=table(20, 12, np.arange(64) ** 2)),
    "with a table for rescaling": scan(SIGNED >> 5, ModalityLUTSequence=table(-30, 16, np.arange(64) ** 2)),
    "with an overlay in unused bits": scan(PixelData=(DEEP | 0x8000).tobytes(), **WINDOW),
    "implicit": scan(syntax=uid.ImplicitVRLittleEndian, **LUNGS),
    "deflated": scan(syntax=uid.DeflatedExplicitVRLittleEndian),
    "big-endian": scan(syntax=uid.ExplicitVRBigEndian, PixelData=DEEP.astype(">u2").tobytes()),
    "in RGB": scan(RGB, "RGB"),
    "in color planes": scan(RGB, "RGB", PlanarConfiguration=1),
    "in YBR": scan(RGB, "YBR_FULL"),
    "with a palette": scan(BYTES, "PALETTE COLOR", **PALETTE),
    "in RLE": scan(SIGNED, syntax=uid.RLELossless),
    "in RLE, in color": scan(RGB, "RGB", uid.RLELossless),
    "in JPEG-LS": scan(syntax=uid.JPEGLSLossless),
    "in lossless JPEG": scan(syntax=uid.JPEGLosslessSV1, **stream(LOSSLESS)),
    "in JPEG 2000, in fragments": scan(syntax=uid.JPEG2000Lossless, **stream(J2K, 2)),
}
EXPECTED = {name: (file, shown(file)) for name, file in READ.items()} | {
    "of 8 bits": (scan(BYTES), np.dstack([BYTES] * 3)),
    "with padding": (scan(PADDED, PixelPaddingValue=4095), shown(scan(PADDED), (UNPADDED.min(), UNPADDED.max()))),
    "with functional groups": (scan(SharedFunctionalGroupsSequence=GROUPS), shown(scan(**LUNGS))),
    "with a window of no width": (scan(WindowCenter=0, WindowWidth=0), shown(scan())),
}
REFUSED = {
    "of two frames": (scan(np.stack([DEEP, DEEP])), "pages"),
    "of two frames, unstated": (scan(PixelData=2 * DEEP.tobytes()), "pages"),
    "without pixels": (report(), "report"),
    "of 32 bits": (scan(BitsAllocated=32, PixelData=DEEP.astype("u4").tobytes()), "dicom"),
    "in CMYK": (scan(RGB, "RGB", PhotometricInterpretation="CMYK"), "dicom"),
    "with video": (scan(syntax=uid.MPEG4HP41, **stream(b"video!")), "dicom"),
    "with too few pixels": (scan(PixelData=DEEP.tobytes()[:-2]), "damaged"),
    "with a cut stream": (scan(syntax=uid.JPEGLosslessSV1, **stream(LOSSLESS[:-20])), "damaged"),
    "with a smaller stream": (scan(syntax=uid.JPEG2000Lossless, Rows=7, **stream(J2K)), "damaged"),
    "with a larger stream": (scan(syntax=uid.JPEGLosslessSV1, Rows=5, **stream(LOSSLESS)), "damaged"),
}


def text_of(content: bytes) -> str:
    return base64.b64encode(content).decode()


if __name__ == "__main__":
    fixtures = {
        "read": {
            name: {"file": text_of(file), "square": text_of(np.round(square).astype("u1").tobytes())}
            for name, (file, square) in EXPECTED.items()
        },
        "refused": {name: {"file": text_of(file), "fault": fault} for name, (file, fault) in REFUSED.items()},
    }
    Path(__file__).with_suffix(".json").write_text(json.dumps(fixtures, indent="\t") + "\n")
