/** The committed tables, read as a node reads its files, and the references that generate/ computed from them. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { publicSizes } from "../../node/data/publicSize.ts";
import { openLocation } from "../../node/data/sources/openLocation.ts";
import { collectRecords } from "../../src/data/collect.ts";
import { type CodedRecords, gather } from "../../src/data/dataset.ts";
import { type DatasetSchema, datasetSchemaShape } from "../../src/data/schema.ts";
import type { OwnRecords } from "../../src/jobs/ownRecords.ts";
import { HELD_OUT_FRACTION } from "../../src/techniques/training/local/localData.ts";

const ENGINE = { engineThreads: 1, engineMemoryMiB: 256, batchMemoryMiB: 0 };

export interface Table {
	readonly description: DatasetSchema;
	/** The records of each organization. */
	readonly parts: readonly CodedRecords[];
}

interface Definition {
	readonly files: readonly string[];
	readonly repeats: readonly number[];
	readonly schema: {
		readonly features: {
			readonly columns: Readonly<Record<string, { readonly bounds?: readonly number[] }>>;
		};
	};
}

function readJson(...path: string[]): unknown {
	return JSON.parse(readFileSync(join(import.meta.dirname, ...path), "utf8"));
}

/** The values of references/NAME.json. */
export function referencesOf<Values>(name: string): Values {
	return (readJson("references", `${name}.json`) as { readonly values: Values }).values;
}

/** A table's schema, as a schema file has it. */
export function schemaOf(name: string): Definition["schema"] {
	return (readJson("tables", `${name}.json`) as Definition).schema;
}

const loaded = new Map<string, Promise<Table>>();

/**
 * Reads tables/NAME.json and its files, once.
 * @param schema replaces the table's own
 */
export function tableOf(name: string, schema?: object): Promise<Table> {
	const key = JSON.stringify([name, schema]);
	const table = loaded.get(key) ?? load(readJson("tables", `${name}.json`) as Definition, schema);
	loaded.set(key, table);
	return table;
}

async function load(table: Definition, schema: object = table.schema): Promise<Table> {
	const description = datasetSchemaShape.parse(schema);
	const parts = table.files.map(async (file, index) => {
		const path = join(import.meta.dirname, "tables", file);
		const source = await openLocation({ kind: "file", path }, description, ENGINE);
		const records = await collectRecords(source, description).finally(() => source.close());
		const times = table.repeats[index]!;
		return gather(
			records,
			new Int32Array(records.rows * times).map((_, row) => Math.floor(row / times)),
		);
	});
	return { description, parts: await Promise.all(parts) };
}

/** Several organizations' records as one dataset, in their order. */
export function pooled(parts: readonly CodedRecords[]): CodedRecords {
	const joined = (key: "features" | "labels") => {
		const all = new Float64Array(parts.reduce((length, part) => length + part[key].length, 0));
		let filled = 0;
		for (const part of parts) {
			all.set(part[key], filled);
			filled += part[key].length;
		}
		return all;
	};
	const labels = joined("labels");
	return { ...parts[0]!, features: joined("features"), labels, rows: labels.length };
}

/** The same records at fewer organizations: the last one takes over those of the rest. */
export function heldBy(count: number, { description, parts }: Table): Table {
	return { description, parts: [...parts.slice(0, count - 1), pooled(parts.slice(count - 1))] };
}

/** A dataset as a node judges proposals by it: with its public sizes. */
export function offered(
	{ rows, columns }: CodedRecords,
	description: DatasetSchema,
	submitted = false,
): OwnRecords {
	const heldOutRows = Math.floor(HELD_OUT_FRACTION * rows);
	return {
		...publicSizes({ trainingRows: rows - heldOutRows, heldOutRows }),
		description,
		columns,
		submitted,
	};
}
