/** Real tables with their fits in R, from test/vectors/study/mixed.R. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { glmKind } from "#src/techniques/study/glm/kind.ts";
import type { StatedGlm } from "#src/techniques/study/regression/keys.ts";
import { type ExactRun, type FilledColumn, runExact, type Split, splitStudy } from "../harness.ts";

export type Keys = Omit<StatedGlm, "kind">;

export interface Reference {
	readonly table: string;
	/** The clusters are merged into so many. */
	readonly groups?: number;
	readonly spec: Keys;
	readonly estimates: number[];
	readonly errors: number[];
	readonly logLikelihood: number;
	readonly standardDeviation?: number;
	readonly dispersion?: number;
	readonly deviance?: number;
	readonly aic?: number;
}

type Cases = Record<string, Reference>;
const file = new URL("../../../../vectors/study/mixed.json.gz", import.meta.url);
export const { tables, random, fixed } = JSON.parse(gunzipSync(readFileSync(file)).toString()) as {
	/** The column `g` numbers the clusters. */
	tables: Record<string, Record<string, number[]>>;
	random: Cases;
	fixed: Cases;
};

function columnsOf(table: Record<string, readonly number[]>): FilledColumn[] {
	return Object.entries(table).map(([name, values]) => {
		const [low, high] = [values.reduce((a, b) => Math.min(a, b)), values.reduce((a, b) => Math.max(a, b))];
		return { name, kind: "number", bounds: [Math.floor(low), Math.ceil(high)], values };
	});
}

export function fitTable(keys: Keys, table: Record<string, readonly number[]>, split: Split, run?: ExactRun) {
	const study = splitStudy(columnsOf(table), split);
	return runExact(glmKind.exact({ kind: "glm", ...keys }, study.setting), study.tables, run);
}

/** Makes each cluster a person, or else an organization. One more organization has no rows. */
export function fitCase({ table, groups, spec }: Reference, term: string, run?: ExactRun) {
	const clusters = tables[table]!.g!.map((cluster) => cluster % (groups ?? Number.POSITIVE_INFINITY));
	const split = term.includes("person")
		? { persons: clusters }
		: { sites: Math.max(...clusters) + 2, siteOf: (row: number) => clusters[row]! };
	return fitTable(
		{ ...spec, formula: `${spec.formula} + ${term}` },
		tables[table]!,
		{ ...split, smallestCell: 1 },
		run,
	);
}
