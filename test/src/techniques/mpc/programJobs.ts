/** A small resolved job for every program, over a table with columns a and b and the label died. */
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import type { ResolvedMpcJob } from "#src/techniques/mpc/specification.ts";
import type { QueryRecords } from "#src/techniques/queries/records.ts";

/** The value of every cap on records. */
export const CAP = 40;
export const PRIVATE = { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 };

const bounds = [0, 10];
const description = {
	name: "t",
	label: { kind: "class", column: "died", classes: ["no", "yes"] },
	features: { scale: "unit", columns: { a: { kind: "number", bounds }, b: { kind: "number", bounds } } },
};
const [a, b] = [
	{ column: "a", bounds },
	{ column: "b", bounds },
];
const died = { column: "died", equals: "yes" };
const classes = { column: "died", categories: ["no", "yes"] };
const capped = { maximumRecordsPerSite: CAP };
const trained = { recordsPerSite: CAP, steps: 2 };

const KEYS: Readonly<Record<string, object>> = {
	sum: { ...a, ...capped },
	mean: { ...a, ...capped },
	variance: { ...a, ...capped },
	histogram: { by: [classes], ...capped },
	group_by: { by: [classes], ...a, ...capped },
	quantiles: { ...a, ...capped },
	largest_site: capped,
	largest_groups: { by: [classes], ...capped },
	correlation: { columns: [a, b], ...capped },
	survival: { time: "a", until: 10, event: died, by: classes, ...capped },
	linear_regression: { target: a, features: [b], ...capped },
	logistic_regression: { positive: died, ...trained },
	perceptron: { target: classes, ...trained },
	scoring: { positive: died, ...trained, scored: {} },
	median: { ...a, recordsPerSite: CAP },
	extremes: a,
};

/**
 * @param changes top-level keys of the job file
 * @param keys further keys of its program
 */
export function programJob(
	name: string,
	protocol: "secret_sharing" | "garbled_circuits" | "encrypted_sums",
	changes: object = {},
	keys: object = {},
): ResolvedMpcJob {
	const file = {
		name: "j",
		...(protocol === "encrypted_sums"
			? { technique: "homomorphic_encryption" }
			: { technique: "secure_mpc", protocol }),
		data: { set: "t", description },
		program: { name, ...KEYS[name], ...keys },
		privacy: { mechanism: "none" },
		...changes,
	};
	return resolveSpecification(checkAnyJob(file)) as ResolvedMpcJob;
}

/** @param rows values of a and b; every record has the label yes */
export function recordsOf(rows: readonly (readonly number[])[]): QueryRecords {
	return {
		dataset: {
			features: Float64Array.from(rows.flat()),
			labels: new Float32Array(rows.length).fill(1),
			rows: rows.length,
			columns: ["a", "b"],
			labelNames: ["no", "yes"],
		},
		label: { kind: "class", column: "died" },
	};
}
