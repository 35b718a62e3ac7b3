/** Exact trainings that fail while they run, and succeed after each change that the message offers. */
import { describe } from "vitest";
import type { CodedRecords } from "#src/data/dataset.ts";
import { type Draft, followRemedies } from "../../catalog/remedyCases.ts";
import { resolveJob, runJob } from "./jobs.ts";

const SCHEMA = {
	name: "clinic",
	label: { kind: "number", column: "cost", bounds: [0, 100] },
	features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 100] } } },
};

function buildSite(rows: number, site: number): CodedRecords {
	const features = Float64Array.from({ length: rows }, (_, row) => (37 * row + 11 * site) % 100);
	return {
		rows,
		features,
		labels: features.map((age, row) => age / 2 + (row % 7)),
		columns: ["age"],
		labelNames: [],
		lots: Uint32Array.from(features, (_, row) => Math.imul(row + 1000 * site + 1, 0x9e3779b1)),
		heldOut: Uint8Array.from(features, (_, row) => Number(row % 5 === 0)),
	};
}

function train({ siteRows }: Draft): void {
	runJob(resolveJob({}, SCHEMA), (siteRows as number[]).map(buildSite));
}

describe("remedies for an exact training", { tags: "slow" }, () =>
	followRemedies(
		{},
		[
			{
				name: "too few records",
				mistake: { siteRows: [10, 10] },
				says: "Add records or participants.",
				remedies: [{ siteRows: [50, 50] }, { siteRows: new Array(10).fill(10) }],
			},
		],
		train,
	),
);
