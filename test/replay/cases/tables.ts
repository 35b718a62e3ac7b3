/** The tables that the audit's nodes register. Each is a little larger than the datasets that are cut from it. */
import { fileURLToPath } from "node:url";
import { loadCatalogDataset } from "#node/data/catalogRecords.ts";
import { catalog } from "#src/data/catalog.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";

export type Row = readonly string[];

export interface Table {
	/** It is saved as JSON Lines, in which fractions without quotes are numbers. */
	readonly isJson?: boolean;
	readonly description: DatasetSchema;
	readonly header: Row;
	readonly rows: readonly Row[];
	/** Further parameters of `data.add`. */
	readonly registration?: { readonly capacity?: number; readonly stream?: boolean };
}

/** The table of each node, by its index. */
export type Tables = (node: number) => Promise<Table>;

const ROWS = 160;
/** The first rows of a keyed table have the same keys at every node. */
export const COMMON_ROWS = 60;
const DATA_FOLDER = fileURLToPath(new URL("../../../data", import.meta.url));

/** Disjoint slices of a shipped dataset, as far as it has enough rows. */
export function shipped(name: string): Tables {
	let loading: ReturnType<typeof loadCatalogDataset> | undefined;
	return async (node) => {
		loading ??= loadCatalogDataset(name, DATA_FOLDER);
		const { features, labels, labelNames, columns, rows } = await loading;
		const { description } = catalog.get(name)!;
		const described = "columns" in description.features ? description.features.columns : [];
		const cellOf = (code: number, column: number): string => {
			const about = described[column];
			return about?.kind === "category" ? about.values[code]! : `${code}`;
		};
		// A stride that is prime to every size mixes the sorted tables.
		const rowOf = (i: number): Row => {
			const row = ((node * ROWS + i) * 37) % rows;
			const codes = features.subarray(row * columns.length, (row + 1) * columns.length);
			return [...Array.from(codes, cellOf), labelNames[labels[row]!]!];
		};
		const label = "column" in description.label ? [description.label.column] : [];
		return {
			description,
			header: [...columns, ...label],
			rows: Array.from({ length: ROWS }, (_, i) => rowOf(i)),
		};
	};
}

const WARDS = ["cardiology", "oncology", "surgery"];

/** Invented patients with every kind of column, and missing values. The label is a class or a number. */
export function clinic(
	label: "class" | "number" = "class",
	registration: Table["registration"] = {},
): Tables {
	const description = datasetSchemaShape.parse({
		name: "clinic",
		label:
			label === "class"
				? { kind: "class", column: "outcome", classes: ["alive", "died"] }
				: { kind: "number", column: "outcome", bounds: [0, 30] },
		features: {
			scale: "symmetric",
			columns: {
				age: { kind: "number", bounds: [0, 110], missing: 50 },
				months: { kind: "number", bounds: [0, 60], missing: 0 },
				ward: { kind: "category", values: WARDS },
				smoker: { kind: "yes-no", missing: "no" },
				admitted: { kind: "date", bounds: ["2020-01-01", "2026-12-31"], missing: "2023-01-01" },
			},
		},
	});
	return async (node) => {
		const random = seededRandomForTests(node + 1);
		const whole = (below: number) => Math.floor(random() * below);
		const rows = Array.from({ length: ROWS }, (): Row => {
			const age = 20 + whole(70);
			const outcome = label === "class" ? (whole(110) < age ? "died" : "alive") : `${whole(age / 3)}`;
			const admitted = `202${whole(7)}-0${1 + whole(9)}-1${whole(10)}`;
			const months = whole(20) === 0 ? "" : (60 * random()).toFixed(2);
			return [`${age}`, months, WARDS[whole(3)]!, whole(4) === 0 ? "yes" : "no", admitted, outcome];
		});
		return {
			description,
			registration,
			header: ["age", "months", "ward", "smoker", "admitted", "outcome"],
			rows,
		};
	};
}

/** Gives every third row a ward that the schema does not list. */
export function withUnlistedWard(tables: Tables): Tables {
	return async (node) => {
		const table = await tables(node);
		const place = table.header.indexOf("ward");
		return { ...table, rows: table.rows.map((row, at) => (at % 3 === 0 ? row.with(place, "hospice") : row)) };
	};
}

const WORDS = ["pain", "fever", "calm", "cough", "dizzy", "stable"];

/** Adds a column of free text, whose words are hashed. Some notes are empty, and some are equal. */
export function withNotes(tables: Tables): Tables {
	return async (node) => {
		const { description, header, rows, ...table } = await tables(node);
		const { features } = description;
		if (!("columns" in features)) throw new Error(`${description.name} has no named columns.`);
		const note = { name: "note", kind: "text", width: 8 } as const;
		const random = seededRandomForTests(node + 200);
		return {
			...table,
			description: { ...description, features: { ...features, columns: [note, ...features.columns] } },
			header: ["note", ...header],
			rows: rows.map((row) => [WORDS.filter(() => random() < 0.4).join(" "), ...row]),
		};
	};
}

/** Adds a timestamp, and a column of codes that the schema does not list. Some cells are empty. */
export function withTimesAndCodes(tables: Tables): Tables {
	return async (node) => {
		const { description, header, rows, ...table } = await tables(node);
		const { features } = description;
		if (!("columns" in features)) throw new Error(`${description.name} has no named columns.`);
		const columns = [
			{ name: "arrived", kind: "timestamp", bounds: ["2024-01-01", "2024-12-31"], missing: "2024-07-01" },
			{ name: "diagnosis", kind: "category", values: [], codes: true },
			...features.columns,
		];
		const random = seededRandomForTests(node + 300);
		const whole = (below: number) => Math.floor(random() * below);
		return {
			...table,
			description: datasetSchemaShape.parse({ ...description, features: { ...features, columns } }),
			header: ["arrived", "diagnosis", ...header],
			rows: rows.map((row) => [
				whole(20) === 0 ? "" : `2024-0${1 + whole(9)}-1${whole(10)} 1${whole(10)}:30`,
				`I${whole(40)}`,
				...row,
			]),
		};
	};
}

const MAX_VISITS = 200;
const INSURERS = ["public", "private"];

/**
 * Gives each row of a table to a person, with up to 199 more rows that are borrowed from other persons. Most persons
 * have few rows, and a person's rows are not adjacent. The column `insurer` is for a value that only one person has.
 * A keyed table's key, which is its first column, names the person.
 */
export function withPersons(tables: Tables): Tables {
	return async (node) => {
		const { description, header, rows, ...table } = await tables(node);
		const { features, key } = description;
		const firstValue = key === undefined ? 0 : 1;
		const personColumn = key === undefined ? "patient" : header[0]!;
		if (!("columns" in features)) throw new Error(`${description.name} has no named columns.`);
		const insurer = { name: "insurer", kind: "category", values: INSURERS } as const;
		const random = seededRandomForTests(node + 100);
		const visits = rows.map((_, i) => (i === 1 ? MAX_VISITS : Math.floor(MAX_VISITS ** (random() ** 3))));
		const visitOf = (person: number, visit: number): Row => [
			key === undefined ? `person ${node}-${person}` : rows[person]![0]!,
			INSURERS[person % 2]!,
			...rows[(person + 7 * visit) % rows.length]!.slice(firstValue),
		];
		return {
			...table,
			description: {
				...description,
				person: personColumn,
				features: { ...features, columns: [...features.columns, insurer] },
			},
			header: [personColumn, "insurer", ...header.slice(firstValue)],
			rows: Array.from({ length: MAX_VISITS }, (_, visit) =>
				visits.flatMap((count, person) => (visit < count ? [visitOf(person, visit)] : [])),
			).flat(),
		};
	};
}

/** Returns a table's first records, or all rows of its first persons. */
export function firstUnits(table: Table, units: number): Table {
	const { description, header, rows } = table;
	if (description.person === undefined) return { ...table, rows: rows.slice(0, units) };
	const place = header.indexOf(description.person);
	const kept = new Set([...new Set(rows.map((row) => row[place]))].slice(0, units));
	return { ...table, rows: rows.filter((row) => kept.has(row[place])) };
}

const OWN_COLUMNS = [
	["systolic_pressure", "cost"],
	["cholesterol", "visits"],
	["weight", "height"],
];

/** Invented patients with a key, and other columns at each node. The first node has the labels. */
export const patients: Tables = async (node) => {
	const [first, second] = OWN_COLUMNS[node] as [string, string];
	const number = { kind: "number", bounds: [0, 220], missing: 0 };
	const description = datasetSchemaShape.parse({
		name: "patients",
		key: "patient",
		label:
			node === 0
				? { kind: "class", column: "diagnosis", classes: ["benign", "malignant"] }
				: { kind: "none" },
		features: { scale: "symmetric", columns: { [first]: number, [second]: number } },
	});
	const random = seededRandomForTests(node + 1);
	const rows = Array.from({ length: ROWS }, (_, i): Row => {
		const key = `${i < COMMON_ROWS ? "common" : `only at ${node}`} ${i};01.02.1980`;
		// Whole steps of a PSI sum, which would otherwise be rounded by coins that are not keyed by record.
		const values = [(220 * random()).toFixed(1), `${32 * Math.floor(5 * random())}`];
		return [key, ...values, ...(node === 0 ? [random() < 0.5 ? "benign" : "malignant"] : [])];
	});
	return { description, header: ["patient", first, second, ...(node === 0 ? ["diagnosis"] : [])], rows };
};
