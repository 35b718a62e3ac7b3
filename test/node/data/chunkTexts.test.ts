import { DuckDBInstance } from "@duckdb/node-api";
import bindings from "@duckdb/node-bindings";
import { expect, it } from "vitest";
import { textsOf } from "#node/data/sources/engine/chunkTexts.ts";

it.each([
	["of all lengths, up and down", "repeat('é', (i * 7 % 40)::INT) || i", "range(3000) t(i)"],
	["of two columns in turn", "CASE WHEN i % 3 = 0 THEN 'a text that is long ' || i ELSE b END", "u"],
	["that are all the same", "'a text that is long'", "range(3000) t(i)"],
])("takes texts out of a chunk as they are: %s", async (_, text, from) => {
	const connection = await (await DuckDBInstance.create(":memory:")).connect();
	await connection.run(
		"CREATE TABLE u AS SELECT i, 'another, longer text ' || (i * i) AS b FROM range(3000) t(i)",
	);
	const result = await connection.stream(`SELECT ${text} FROM ${from}`);
	let rows = 0;
	for (;;) {
		const chunk = await result.fetchChunk();
		if (chunk === null || chunk.rowCount === 0) break;
		const texts = textsOf(bindings.data_chunk_get_vector(chunk.chunk, 0), chunk.rowCount);
		expect(texts).toEqual(chunk.getColumnValues(0));
		rows += texts.length;
	}
	expect(rows).toBe(3000);
	connection.closeSync();
});
