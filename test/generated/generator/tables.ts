/** The datasets of generated jobs: made-up patients, in several shapes and conditions. */
import { createHash } from "node:crypto";
import type { JsonObject } from "#node/api/common.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import type { Dice } from "./dice.ts";

export interface Table {
	/** The records, or the persons, of the first organization. Each further one has a few more. */
	readonly units: number;
	readonly label: keyof typeof LABELS;
	readonly hasPersons: boolean;
	/** `gaps` has missing and unlisted values, and `extreme` has numbers at and beyond their bounds. */
	readonly cells: "clean" | "gaps" | "constant" | "extreme";
	/** Cells that replace those of the second organization's first row. */
	readonly planted?: Readonly<Record<string, string>>;
	/** Whether the organizations hold different columns of the same patients. */
	readonly isVertical?: boolean;
	/** Whether daemons read it in passes instead of loading it. */
	readonly isStreamed?: boolean;
}

export type Column = { readonly name: string } & (
	| { readonly kind: "number"; readonly bounds: [number, number]; readonly missing?: number }
	| { readonly kind: "date"; readonly bounds: [string, string] }
	| { readonly kind: "category"; readonly values: string[] }
	| { readonly kind: "yes-no"; readonly missing?: string }
);

export const COLUMNS: readonly Column[] = [
	{ name: "age", kind: "number", bounds: [0, 120] },
	{ name: "days", kind: "number", bounds: [0, 3650] },
	{ name: "died", kind: "yes-no" },
	{ name: "arm", kind: "category", values: ["control", "low", "high"] },
	{ name: "change", kind: "number", bounds: [-0.5, 0.5], missing: 0 },
	{ name: "cost", kind: "number", bounds: [0, 1e6] },
	{ name: "smoker", kind: "yes-no", missing: "no" },
	{ name: "seen", kind: "date", bounds: ["2020-01-01", "2029-12-31"] },
	{ name: "ward", kind: "category", values: ["A & E", "Süd", "<5", "north", "east", "west"] },
];

export const LABELS = {
	binary: { name: "outcome", kind: "category", values: ["well", "ill"] },
	classes: { name: "outcome", kind: "category", values: ["well", "ill", "critical"] },
	number: { name: "outcome", kind: "number", bounds: [0, 100] },
} satisfies Record<string, Column>;

/** In a vertical table, the first organization holds this many columns and the label. The others share the rest. */
const SUBMITTER_COLUMNS = 4;

export function drawTable(dice: Dice): Table {
	return {
		units: dice.pick([12, 60, 150, 150, 150, 400]),
		label: dice.pick(["binary", "binary", "classes", "number"]),
		hasPersons: dice.chance(0.3),
		cells: dice.pick(["clean", "clean", "clean", "gaps", "gaps", "constant", "extreme"]),
	};
}

export function nameOf({ units, label, hasPersons, cells, isVertical, isStreamed, planted }: Table): string {
	const shape = [
		...(planted ? ["planted"] : []),
		hasPersons ? "persons" : "records",
		isVertical ? "columns" : "rows",
	];
	return [cells, label, units, ...shape, ...(isStreamed ? ["streamed"] : [])].join("-");
}

export function unitsAt({ units }: Table, site: number): number {
	return units + 7 * site;
}

function columnsAt({ isVertical }: Table, site: number): readonly Column[] {
	if (!isVertical) return COLUMNS;
	if (site === 0) return COLUMNS.slice(0, SUBMITTER_COLUMNS);
	return [COLUMNS[SUBMITTER_COLUMNS + site - 1] ?? { name: `lab${site}`, kind: "number", bounds: [0, 1] }];
}

function labelAt(table: Table, site: number) {
	return table.isVertical && site > 0 ? undefined : LABELS[table.label];
}

/** Returns an organization's schema file. */
export function schemaAt(table: Table, site: number): JsonObject {
	const label = labelAt(table, site);
	return {
		name: nameOf(table),
		key: "id",
		...(table.hasPersons && { person: "id" }),
		...(label?.kind === "number" && { label: { kind: "number", column: label.name, bounds: label.bounds } }),
		...(label?.kind === "category" && {
			label: { kind: "class", column: label.name, classes: label.values },
		}),
		features: { scale: "symmetric", columns: [...columnsAt(table, site)] },
	};
}

/** Returns an organization's records. All organizations have the first one's keys, in the same order. */
export function csvAt(table: Table, site: number): string {
	const seed = createHash("sha256").update(nameOf(table)).digest().readUInt32LE();
	const random = seededRandomForTests(seed + site);
	const label = labelAt(table, site);
	const columns = [...columnsAt(table, site), ...(label ? [label] : [])];

	const lines = [["id", ...columns.map(({ name }) => name)]];
	for (let unit = 0; unit < unitsAt(table, site); unit++) {
		const rows = table.hasPersons ? Math.ceil(1 / (random() + 0.05)) : 1;
		const planted = site === 1 && unit === 0 ? table.planted : undefined;
		for (let row = 0; row < rows; row++)
			lines.push([
				`p${seed}x${unit}`,
				...columns.map((column) => planted?.[column.name] ?? drawCell(column, table, random)),
			]);
	}
	return `${lines.join("\n")}\n`;
}

function drawCell(column: Column, { cells }: Table, random: () => number): string {
	if (cells === "gaps" && random() < 0.15) {
		if ("missing" in column) return "";
		if (column.name === "ward") return "unlisted";
	}

	const share = cells === "constant" ? 0.25 : random();
	switch (column.kind) {
		case "yes-no":
			return share < 0.5 ? "yes" : "no";
		case "category":
			return column.values[Math.floor(share * column.values.length)]!;
		case "date":
			return new Date(Date.UTC(2020, 0, 1 + share * 3650)).toISOString().slice(0, 10);
		case "number": {
			const [least, most] = column.bounds;
			const extreme = share > 0.97 ? 1000 : Math.round(share);
			const value = least + (most - least) * (cells === "extreme" ? extreme : share);
			return value.toFixed(most > 1 ? 0 : 4);
		}
	}
}
