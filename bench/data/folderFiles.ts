/** Generates the Parquet files of the `folders` benchmark, at little more than the cost of writing their bytes. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { sqlText } from "../../node/data/sources/engine/sql.ts";

const FEATURES = Array.from({ length: 64 }, (_, i) => `x${i}`);
/** Each file shifts these columns against the others by one more row, so that no row occurs twice. */
const ROTATED = FEATURES.slice(0, 4);
const FLOAT_BYTES = 8;

export interface GeneratedFolder {
	readonly path: string;
	readonly sizeGb: number;
	readonly features: readonly string[];
}

/** Returns a subfolder with a tenth of the files, and the whole folder. Files of an earlier run are reused. */
export async function generated(
	path: string,
	sizeGb: number,
	files: number,
): Promise<Record<"sample" | "whole", GeneratedFolder>> {
	const sampleFiles = Math.max(2, Math.round(files / 10));
	const success = join(path, "_SUCCESS");
	if (!existsSync(success)) {
		for (const part of ["sample", "rest"]) await mkdir(join(path, part), { recursive: true });
		const rows = Math.ceil((sizeGb * 1e9) / files / (FLOAT_BYTES * FEATURES.length));
		const { bytes, columns } = await template(join(path, "_template"), rows);
		for (let i = 0; i < files; i++) {
			await writeFile(join(path, i < sampleFiles ? "sample" : "rest", `part-${i}.parquet`), bytes);
			for (const values of columns)
				values.set(Buffer.concat([values.subarray(FLOAT_BYTES), values.subarray(0, FLOAT_BYTES)]));
		}
		await writeFile(success, "");
	}
	return {
		sample: { path: join(path, "sample"), sizeGb: (sizeGb * sampleFiles) / files, features: FEATURES },
		whole: { path, sizeGb, features: FEATURES },
	};
}

/** Returns a file of random floats, which would not compress, and views of the rotated columns in each row group. */
async function template(file: string, rows: number): Promise<{ bytes: Buffer; columns: Buffer[] }> {
	const engine = await DuckDBInstance.create(":memory:");
	const connection = await engine.connect();
	const cells = FEATURES.map((name) => `random() AS ${name}`).join(", ");
	await connection.run(
		`COPY (SELECT ${cells}, if(random() < 0.5, 'a', 'b') AS y FROM range(${rows}))
		TO ${sqlText(file)} (FORMAT parquet, COMPRESSION uncompressed)`,
	);
	const chunks = await connection.runAndReadAll(
		`SELECT data_page_offset + total_compressed_size, num_values FROM parquet_metadata(${sqlText(file)})
		WHERE path_in_schema IN (${ROTATED.map(sqlText).join()})`,
	);
	const bytes = await readFile(file);
	const columns = chunks
		.getRows()
		.map(([end, count]) => bytes.subarray(Number(end) - FLOAT_BYTES * Number(count), Number(end)));
	connection.closeSync();
	engine.closeSync();
	await rm(file);
	for (const values of columns) {
		const floats = new Float64Array(Uint8Array.from(values).buffer);
		assert(
			floats.every((value) => value >= 0 && value <= 1),
			"a column chunk is not one page of plain floats",
		);
	}
	return { bytes, columns };
}
