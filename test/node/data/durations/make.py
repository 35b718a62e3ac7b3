"""Writes the same 60 stays in each of Arrow's units. Run it in this folder, with pandas, pyarrow and fastparquet."""

import pandas
import pyarrow
import pyarrow.parquet

HOURS = [None if row == 7 else 12 * (1 + row % 20) for row in range(60)]
FRAME = pandas.DataFrame({"age": range(20, 80), "stay": pandas.to_timedelta(HOURS, unit="h")})

for unit in ("s", "ms", "us", "ns"):
    FRAME.astype({"stay": f"timedelta64[{unit}]"}).to_parquet(f"{unit}.parquet")

for unit in ("s", "ns"):
    FRAME.astype({"stay": f"timedelta64[{unit}]"}).to_parquet(f"fastparquet-{unit}.parquet", engine="fastparquet")

# Only pandas's own metadata names the unit here.
table = pyarrow.Table.from_pandas(FRAME.astype({"stay": "timedelta64[us]"}))
with pyarrow.parquet.ParquetWriter("pandas.parquet", table.schema, store_schema=False) as writer:
    writer.write_table(table)
    writer.add_key_value_metadata({"pandas": table.schema.metadata[b"pandas"]})
