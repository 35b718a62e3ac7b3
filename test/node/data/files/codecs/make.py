"""Writes one table in each Parquet codec, and encrypted. Run it in this folder. Needs pyarrow."""

import base64
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq
import pyarrow.parquet.encryption as pe

table = pa.table({"x": [1.0, 2.0, 3.0], "y": ["a", "b", "a"]})
for codec in ["snappy", "gzip", "brotli", "lz4", "zstd"]:
    pq.write_table(table, f"{codec}.parquet", compression=codec, store_schema=False)

# pyarrow writes neither codec, so only the footer's entry for column x is changed.
snappy = Path("snappy.parquet").read_bytes()
for name, code in [("lzo", 3), ("hadoop", 5)]:
    entry = b"\x18\x01x\x15"
    Path(f"{name}.parquet").write_bytes(snappy.replace(entry + b"\x02", entry + bytes([2 * code])))


class PlainKeys(pe.KmsClient):  # type: ignore[misc]
    def wrap_key(self, key: bytes, _master: str) -> bytes:
        return base64.b64encode(key)


for name, plain in [("encrypted-footer", False), ("encrypted-column", True)]:
    configuration = pe.EncryptionConfiguration(
        footer_key="f", column_keys={"c": ["x"]}, plaintext_footer=plain, double_wrapping=False
    )
    factory = pe.CryptoFactory(lambda _: PlainKeys())
    properties = factory.file_encryption_properties(pe.KmsConnectionConfig(), configuration)
    pq.write_table(table, f"{name}.parquet", encryption_properties=properties, store_schema=False)
