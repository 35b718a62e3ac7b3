/**
 * The dataset `patients`, for jobs that match records by key: the patients of `breast-cancer` under invented keys, with
 * the columns split among the organizations. The first organization has the diagnoses.
 */
import { writeFile } from "node:fs/promises";
import type { JsonObject } from "../node/api/common.ts";
import { loadCatalogDataset } from "../node/data/catalogRecords.ts";
import { catalog } from "../src/data/catalog.ts";
import { seededRandomForTests } from "../src/data/testnetPartition.ts";
import type { Specification } from "../src/jobs/specification.ts";
import { DATA_FOLDER, type RecordFile } from "./dataSlices.ts";

export const PATIENTS = "patients";
const SOURCE = "breast-cancer";
const KEY = "patient";
/**
 * Each organization lacks this many patients, a different set for each. 20 organizations still share 509 of
 * 569.
 */
const MISSING_PATIENTS = 3;
const SEED = 2024;
/** Simulated columns and their bounds. A column is included only if the job names it. */
const SIMULATED = { systolic_pressure: [80, 220], cholesterol: [2, 12] } as const;

export interface KeyedFile extends RecordFile {
	/** The file's schema, for `althing data add`. */
	readonly description: JsonObject;
}

interface Column {
	readonly name: string;
	readonly bounds: readonly [number, number];
	readonly values: readonly number[];
}

/**
 * Returns one file for each organization.
 * @param named the columns that the job reads, if it names them
 */
export async function patientFiles(
	spec: Specification,
	named: readonly string[] | undefined,
	organizations: number,
): Promise<KeyedFile[]> {
	const {
		rows,
		columns: names,
		features,
		labels,
		labelNames,
	} = await loadCatalogDataset(SOURCE, DATA_FOLDER);
	const schema = catalog.get(SOURCE)!.description;
	const { bounds } = schema.features as { readonly bounds: readonly (readonly [number, number])[] };
	const measured = names.map((name, column) => ({
		name,
		bounds: bounds[column]!,
		values: Array.from({ length: rows }, (_, row) => features[row * names.length + column]!),
	}));
	const columns = [...simulated(rows).filter(({ name }) => named?.includes(name)), ...measured];
	return Array.from({ length: organizations }, (_, index) => {
		const own = columns.filter((_, column) => column % organizations === index);
		const hasLabels = index === 0;
		const patients = [...labels.keys()].filter((row) => Math.floor(row / MISSING_PATIENTS) !== index);
		const header = [KEY, ...own.map(({ name }) => name), ...(hasLabels ? ["diagnosis"] : [])];
		const lines = patients.map((row) => [
			keyOf(spec, row),
			...own.map(({ values }) => values[row]),
			...(hasLabels ? [labelNames[labels[row]!]] : []),
		]);
		const text = [header, ...lines].map((cells) => `${cells.join(",")}\n`).join("");
		return {
			name: `${PATIENTS}.csv`,
			rows: patients.length,
			summary: `${patients.length} patients, ${own.length} columns${hasLabels ? " and the diagnosis" : ""}`,
			write: (path) => writeFile(path, text, { mode: 0o600 }),
			description: {
				name: `${PATIENTS}-${index + 1}`,
				key: KEY,
				label: hasLabels ? (schema.label as JsonObject) : { kind: "none" },
				features: { count: own.length, bounds: own.map((column) => [...column.bounds]), scale: "symmetric" },
			},
		};
	});
}

/** Returns the simulated columns, which are correlated through a latent factor per patient. */
function simulated(rows: number): Column[] {
	const random = seededRandomForTests(SEED);
	const factors = Array.from({ length: rows }, () => random());
	return Object.entries(SIMULATED).map(([name, bounds]) => {
		const [low, high] = bounds;
		const values = factors.map((factor) =>
			Number((low + ((high - low) * (factor + random())) / 2).toFixed(1)),
		);
		return { name, bounds, values };
	});
}

/** Returns a record key with the fields that the job's `keys` section lists. */
function keyOf(spec: Specification, row: number): string {
	const { keys } = spec as { keys?: { separator?: string; fields?: readonly { kind: string }[] } };
	// Day and month are equal, so the date reads the same in either order.
	const [month, year] = [1 + (row % 12), 1940 + (row % 47)];
	const fields = (keys?.fields ?? [{ kind: "text" }]).map(({ kind }) => {
		if (kind === "date") return `${month}.${month}.${year}`;
		return kind === "text" ? `Patient ${row + 1}` : String(1_000_000 + row);
	});
	return `"${fields.join(keys?.separator ?? " ")}"`;
}
