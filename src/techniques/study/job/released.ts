/** The studies that earlier releases read. One of these need not shut out a member that runs such a release. */

import { hasCode } from "#crypto/error.ts";
import { callsIn } from "../formula/clusterCalls.ts";
import { SITE } from "../formula/columns.ts";
import { parseFormula } from "../formula/parse.ts";
import { hasStart } from "../formula/response.ts";
import { splineCalls } from "../formula/splines.ts";
import { isCall } from "../formula/syntax.ts";
import { hasClusterTerm, hasComponents } from "../mixed/clusterTerm.ts";
import { hasScale } from "../regression/dispersedFamilies.ts";
import type { StudyJob } from "./studyJob.ts";

const FIT_KEYS = ["formula", "reference", "weights", "errors", "ridge"];
const RELEASED_KEYS = new Map([
	["table_one", ["by", "columns"]],
	["glm", [...FIT_KEYS, "family", "offset"]],
	["kaplan_meier", ["time", "event", "by", "step", "horizon"]],
	["cox", [...FIT_KEYS, "baseline", "step", "horizon"]],
	["propensity", ["formula", "reference", "estimand", "stabilized"]],
]);
const RELEASED_JOB_KEYS = ["name", "technique", "description", "data", "privacy", "analyses", "aggregation"];

/** A new kind is never added here. */
export const KINDS_OF_0_4 = [...RELEASED_KEYS.keys(), "cumulative_incidence", "meta_analysis", "validation"];

/** Keys that those kinds have gained since. */
const NEWER_KEYS = [
	"clusterEffects",
	"smallLevels",
	"link",
	"skewed",
	"fisher",
	"standardize",
	"restrictedMean",
	"strata",
	"intervalScale",
	"competing",
	"splitAt",
	"splitTerms",
	"revealTimes",
	"ties",
	"crude",
	"levelCounts",
	"subgroups",
	"correlation",
	"integration",
];

/** Whether the study has a kind of analysis, a key or a family that release 0.4.0 lacks, or applies a stored model. */
export function hasNewerKind({ analyses, predictions }: StudyJob): boolean {
	return predictions !== undefined || analyses.some(isNewer);
}

function isNewer(spec: StudyJob["analyses"][number]): boolean {
	if (!KINDS_OF_0_4.includes(spec.kind) || hasNewerRandomTerms(spec)) return true;
	if (spec.kind === "cox" && "times" in spec && spec.times !== undefined) return true;
	if ("proportionalHazardsTest" in spec && spec.proportionalHazardsTest === "km") return true;
	if ("family" in spec && hasScale(spec.family)) return true;
	return Object.entries(spec).some(([key, value]) => value !== undefined && NEWER_KEYS.includes(key));
}

function hasNewerRandomTerms(spec: object): boolean {
	try {
		return "formula" in spec && hasComponents(spec.formula as string);
	} catch (error) {
		// Building the analysis reports this, with the analysis's name.
		if (hasCode(error, "job.invalid")) return false;
		throw error;
	}
}

/** Whether release 0.3 reads the study. */
export function isReleased(job: StudyJob): boolean {
	return (
		hasOnly(job, RELEASED_JOB_KEYS) &&
		!(job.privacy.mechanism === "none" && job.analyses.some(choosesIntervals)) &&
		job.analyses.every((spec) => {
			if ("by" in spec && spec.by === SITE) return false;
			const keys = RELEASED_KEYS.get(spec.kind);
			return keys !== undefined && hasOnly(spec, ["kind", "name", ...keys]) && hasReleasedFormula(spec);
		})
	);
}

function hasReleasedFormula(spec: object): boolean {
	if (!("formula" in spec)) return true;
	try {
		const { response, predictors } = parseFormula(spec.formula as string);
		const isClustered = "kind" in spec && spec.kind === "glm" && hasClusterTerm(predictors);
		return !isClustered && !hasStart(response) && splineCalls(predictors).length === 0;
	} catch (error) {
		// Building the analysis reports this, with the analysis's name.
		if (hasCode(error, "job.invalid")) return true;
		throw error;
	}
}

/** Whether a formula has `cluster()`, which no build before revision 4 reads. */
export function clustersErrors({ analyses }: StudyJob): boolean {
	return analyses.some((spec) => {
		try {
			return (
				"formula" in spec &&
				callsIn(parseFormula(spec.formula as string).predictors).some((call) => isCall(call, "cluster"))
			);
		} catch (error) {
			if (hasCode(error, "job.invalid")) return false;
			throw error;
		}
	});
}

function choosesIntervals({
	baseline,
	step,
}: {
	kind: string;
	baseline?: string;
	step?: number | undefined;
}): boolean {
	return baseline === "common" && step === undefined;
}

function hasOnly(object: object, keys: readonly string[]): boolean {
	return Object.entries(object).every(([key, value]) => value === undefined || keys.includes(key));
}
