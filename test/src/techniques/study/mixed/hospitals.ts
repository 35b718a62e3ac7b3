/** Runs analyses on tables whose column `h` names hospitals, and whose column `node` says who holds each row. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { clusterCode } from "#src/data/features/clusterCodes.ts";
import type { ExactAnalysis } from "#src/techniques/study/contract/analysis.ts";
import type { GlmFit } from "#src/techniques/study/contract/answer.ts";
import { studyOf } from "#src/techniques/study/job/analyses.ts";
import { type ExactRun, runExact, splitStudy } from "../harness.ts";
import { jobOf, schemaOf, type Table } from "../trial/trying.ts";

/** Deals a public table's centers to three nodes, each of which numbers its own from 0. */
export function dealTable(name: string): Table {
	const file = new URL(`../../../../journeys/tables/${name}.csv.gz`, import.meta.url);
	const [header, ...rows] = String(gunzipSync(readFileSync(file)))
		.trim()
		.split("\n")
		.map((line) => line.split(/,(?! )/));
	const centers = [...new Set(rows.map(([center]) => center))].filter(Boolean);
	const places = rows.map(([center]) => centers.indexOf(center));
	const cellOf = (text: string) => (text === "" ? null : Number.isNaN(Number(text)) ? text : Number(text));
	return {
		...Object.fromEntries(header!.map((column, j) => [column, rows.map((row) => cellOf(row[j]!))]).slice(1)),
		h: places.map((place) => (place < 0 ? null : Math.floor(place / 3))),
		node: places.map((place) => Math.max(0, place) % 3),
	};
}

/** Makes up hospitals of these sizes, and deals them to three nodes. */
export function makeHospitals(sizes: readonly number[]): Table {
	const h = sizes.flatMap((size, at) => new Array<number>(size).fill(at));
	const noise = (row: number, seed: number) => Math.abs(Math.sin(seed + row * row) * 1e4) % 1;
	return {
		h,
		node: h.map((at) => at % 3),
		x: h.map((_, row) => noise(row, 1)),
		y: h.map((at, row) => noise(row, 2) + noise(at, 3)),
		died: h.map((_, row) => Number(noise(row, 4) < 0.5)),
		days: h.map((_, row) => Math.ceil(100 * noise(row, 5))),
	};
}

/** A column `h` of texts is also a listed category. */
export function jobOn({ h, node: _, ...columns }: Table, spec: object) {
	const features = typeof h![0] === "string" ? { ...columns, h: h! } : columns;
	return jobOf(schemaOf(features, { clusters: ["h"] }), { analyses: [spec] });
}

export function fitOn(table: Table, spec: object, run?: ExactRun): GlmFit {
	const { setting, analyses } = studyOf(jobOn(table, spec));
	const filled = setting.columns.map((column) => ({
		...column,
		values: table[column.name]!.map((cell) => {
			if (cell === null) return Number.NaN;
			if (column.kind !== "category") return Number(cell);
			return column.isCluster ? clusterCode(String(cell)) : column.levels.indexOf(String(cell));
		}),
	}));
	const { tables } = splitStudy(filled, {
		siteOf: (row) => Number(table.node![row]),
		...(table.id && { persons: table.id.map(Number) }),
	});
	return runExact(analyses[0]!.analysis as ExactAnalysis<GlmFit>, tables, run);
}

/** Infers the kind from the formula. */
export function model(formula: string, keys: object = {}): object {
	return { kind: formula.startsWith("Surv") ? "cox" : "glm", formula, ...keys };
}
