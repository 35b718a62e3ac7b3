import { expect, it } from "vitest";
import { mappingParam } from "#node/cli/data/mappingFile.ts";
import { predictionFormats } from "#node/cli/models/predictionFormats.ts";
import { withRows } from "#node/cli/models/rowsFile.ts";
import { convertsFile } from "#node/models/inputFormats.ts";
import type { RpcClient } from "#node/rpc/client.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { refusal, scratch } from "../files/tables.ts";
import { CLINICS, csvOf, SCHEMA, WRITTEN } from "./clinics.ts";

const { saved } = scratch();
const { shared, german, swapped } = CLINICS;
const FIRST_ROW = [115, 37, "F", true, "2024-04-03"];

/** Reads a file at the German clinic's node. */
async function rowsIn(text: string, mapping?: string | false, { schema = SCHEMA, isOperator = true } = {}) {
	const dataset = {
		name: "visits",
		path: "/registered.csv",
		records: SCHEMA,
		mapped: true,
		stated: { formats: { Befund: { missingValues: ["9"] }, Kelvin: { decimal: "comma" } } },
		...(isOperator &&
			(await mappingParam({ mapping: saved(german.mapping) }, WRITTEN, { path: "", warn: () => {} }))),
	};
	const call = async (method: string) =>
		method === "job.show" ? { spec: { data: { set: "visits" } } } : dataset;
	const [node, path] = [{ call } as unknown as RpcClient, saved(text)];
	const warnings: string[] = [];
	const formats = await predictionFormats(node, { job: "j", schema }, path, { mapping }, (w) =>
		warnings.push(w),
	);
	const rows = await withRows(path, schema, formats, async ({ blocks }) =>
		(await Array.fromAsync(blocks())).flat(1),
	);
	return { rows, warnings };
}

it("reads the same rows through the dataset's mapping, a given one, or none", { tags: "slow" }, async () => {
	const own = await rowsIn(csvOf(german.rows));
	expect(own.rows[0]).toEqual(FIRST_ROW);
	expect(own.warnings).toEqual([expect.stringMatching(/mapping of dataset visits.*--no-mapping/)]);
	expect(await rowsIn(csvOf(swapped.rows), saved(swapped.mapping))).toEqual({ rows: own.rows, warnings: [] });
	expect(await rowsIn(csvOf(shared.rows), false)).toEqual({ rows: own.rows, warnings: [] });
});

it("does not mention a mapping that only leaves columns out", () => {
	expect(convertsFile({ mapped: true, mapping: { ignore: ["remarks"] } })).toBe(false);
	expect(convertsFile({ mapped: true, mapping: { ignore: ["remarks"], height: { factor: 3 } } })).toBe(true);
	expect(convertsFile({ mapped: true })).toBe(true);
});

it("reads only the inputs of a derived column, from JSON objects too", async () => {
	const keys = { derive: [{ name: "tall", expression: "height > 180" }], features: ["tall"] };
	const schema = effectiveSchema(SCHEMA, keys, "statistics");
	const { rows } = await rowsIn(
		'[{"Größe": "1,81", "Kelvin": "x"}, {"Größe": "-9", "Kelvin": "y"}]',
		undefined,
		{ schema },
	);
	expect(rows).toEqual([{ height: 181 }, { height: null }]);
});

it("refuses to guess whether a file needs the mapping", async () => {
	await expect(rowsIn(csvOf(shared.rows), undefined, { isOperator: false })).rejects.toMatchObject(
		refusal("usage.invalid", /only the operator.*--no-mapping/),
	);
	await expect(rowsIn(JSON.stringify([FIRST_ROW]))).rejects.toMatchObject(
		refusal("usage.invalid_file", /cannot be mapped/),
	);
});

it("does not drop the mapping of a dataset whose schema has changed since the job", async () => {
	const schema = { ...SCHEMA, features: { ...SCHEMA.features, scale: "symmetric" as const } };
	await expect(rowsIn(csvOf(shared.rows), undefined, { schema })).rejects.toMatchObject(
		refusal("usage.invalid", /a schema other than the model's.*--no-mapping/),
	);
	expect((await rowsIn(csvOf(shared.rows), false, { schema })).rows[0]).toEqual(FIRST_ROW);
});
