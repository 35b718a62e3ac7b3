/** Fits models on the tables of test/vectors/study/components.R, which also has their fits by lme4. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { clusterCode } from "#src/data/features/clusterCodes.ts";
import type { ExactAnalysis } from "#src/techniques/study/contract/analysis.ts";
import type { GlmFit } from "#src/techniques/study/contract/answer.ts";
import { studyOf } from "#src/techniques/study/job/analyses.ts";
import { type ExactRun, runExact, splitStudy } from "../harness.ts";
import { jobOf, schemaOf, type Table } from "../trial/trying.ts";

export interface Reference {
	readonly table: string;
	readonly spec: { readonly formula: string; readonly reml: boolean };
	readonly records: number;
	readonly estimates: number[];
	readonly errors: number[];
	readonly components: { terms: string[]; covariance: number[][] }[];
	readonly dispersion: number;
	readonly logLikelihood: number;
	readonly aic: number;
	readonly isSingular: boolean;
	readonly modes: Record<string, { labels: string[]; modes: number[][] }>;
}

const file = new URL("../../../../vectors/study/components.json.gz", import.meta.url);
export const { tables, cases, logisticModes } = JSON.parse(gunzipSync(readFileSync(file)).toString()) as {
	tables: Record<string, Table>;
	cases: Reference[];
	logisticModes: number[];
};

/** `region` and `clinic` are clusters. If they hold texts, they are also listed categories. */
export function jobWithClusters({ node: _, ...columns }: Table, ...specs: object[]) {
	const clusters = ["region", "clinic"].filter((name) => name in columns);
	const features = Object.entries(columns).filter(
		([name, cells]) => !clusters.includes(name) || cells.some((cell) => typeof cell === "string"),
	);
	return jobOf(schemaOf(Object.fromEntries(features), clusters.length > 0 ? { clusters } : {}), {
		analyses: specs.map((spec) => ({ kind: "glm", ...spec })),
	});
}

export interface MixedRun extends ExactRun {
	readonly smallestCell?: number;
}

/** The column `node` says which of three organizations holds a row. */
export function fitMixed(table: Table, spec: object, { smallestCell, ...run }: MixedRun = {}): GlmFit {
	const { setting, analyses } = studyOf({
		...jobWithClusters(table, spec),
		...(smallestCell && { smallestCell }),
	});
	const filled = setting.columns.map((column) => ({
		...column,
		values: table[column.name]!.map((cell) => {
			if (cell === null) return Number.NaN;
			if (column.kind !== "category") return Number(cell);
			return column.isCluster ? clusterCode(String(cell)) : column.levels.indexOf(String(cell));
		}),
	}));
	const split = splitStudy(filled, {
		siteOf: (row) => Number(table.node![row]),
		...(table.id && { persons: table.id.map(Number) }),
	});
	return runExact(analyses[0]!.analysis as ExactAnalysis<GlmFit>, split.tables, run);
}
