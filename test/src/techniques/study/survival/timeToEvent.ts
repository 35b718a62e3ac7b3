/** The tables and results of test/vectors/study/timeToEvent.R. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { propensityKind } from "#src/techniques/study/propensity/kind.ts";
import { runExact, type Split, splitStudy } from "../harness.ts";
import { numeric, rotterdam } from "./tables.ts";

type Stored = Record<string, Record<string, number[]>>;
export type Study = ReturnType<typeof splitStudy>;

const read = (name: string) => readFileSync(new URL(`../../../../vectors/study/${name}`, import.meta.url));
export const columns: Stored = JSON.parse(gunzipSync(read("timeToEvent.json.gz")).toString());
export const inR: Stored = JSON.parse(read("timeToEvent.json").toString());

/** Times get a bound of 20 years, and other columns their range. */
export function studyOf(table: Record<string, number[]>, split: Split = {}, timeBound = 7305): Study {
	const filled = Object.entries(table).map(([name, values]) =>
		name === "time" || name === "start"
			? numeric(name, timeBound, values)
			: numeric(name, Math.max(...values), values, Math.min(...values)),
	);
	return splitStudy(filled, split);
}

/** Returns the Rotterdam table, and its inverse-probability weights for hormonal treatment. */
export function weightedRotterdam(study = rotterdam()) {
	const spec = { kind: "propensity", name: "ipw", formula: "hormon ~ age + nodes + pgr" } as const;
	return { study, weights: runExact(propensityKind.exact(spec, study.setting), study.tables).rowWeights! };
}
