/** Lists small changes to an analysis that was refused before approval. The check of the job decides which one helps. */
import type { z } from "zod";
import type { JobKeys } from "../contract/finding.ts";
import { isCall } from "../formula/syntax.ts";
import { KINDS } from "../job/kinds.ts";
import { changeKeys } from "./nextStep.ts";
import { listSimplerFormulas, splitFormula } from "./repairFormula.ts";
import { checkKeys } from "./spelling.ts";

export interface Edit {
	readonly analysis: JobKeys;
	/** Whether it only leaves something out. If that leads to another refusal, it has removed one of several causes. */
	readonly isRemoval?: boolean;
}

/** Without one of these, the analysis would be of other records or another outcome, or the node would guess a family. */
const KEPT_KEYS = ["kind", "formula", "where", "family", "order"];
/** These decide what the estimates mean, so a term is left out sooner. */
const LATE_KEYS = ["competing", "weights", "offset", "onePerPerson", "name"];
/** The families with the same mean that have random effects and a differentially private form. */
const PLAIN_FAMILIES = new Map([
	["quasibinomial", "binomial"],
	["quasipoisson", "poisson"],
	["negative_binomial", "poisson"],
]);

/** Returns no keys for an unknown kind. */
export function listKeys(kind: unknown): string[] {
	const known = Object.entries(KINDS).find(([name]) => name === kind)?.[1];
	return known ? Object.keys((known.keys as unknown as z.ZodObject).shape) : [];
}

/** Returns the change to another kind, which removes the keys that this kind does not have. */
export function changeKind(analysis: JobKeys, change: JobKeys): JobKeys {
	const known = listKeys(change.kind);
	const unknown = Object.keys(analysis).filter((key) => !known.includes(key));
	return { ...Object.fromEntries(unknown.map((key) => [key, undefined])), ...change };
}

/**
 * Returns the edits that give valid keys, with the smallest change to the analysis's meaning first.
 * @param position where in the formula the refusal points, if it does
 */
export function listEdits(analysis: JobKeys, position: number | undefined): Edit[] {
	const formula = typeof analysis.formula === "string" ? analysis.formula : "";
	const response = splitFormula(formula)?.response;
	const isSurvival = response !== undefined && isCall(response, "Surv");
	const edit = (change: JobKeys, isRemoval = false) => ({
		analysis: changeKeys(analysis, change),
		isRemoval,
	});
	const remove = (key: string) => edit({ [key]: undefined }, true);
	const toKind = (change: JobKeys) => edit(changeKind(analysis, change));

	const optional = Object.keys(analysis).filter((key) => !KEPT_KEYS.includes(key));
	const ofTerms = listSimplerFormulas(formula, position).map((one) =>
		edit({ formula: one.formula }, one.isRemoval),
	);
	const ofKeys = [
		...optional.flatMap((key) => listShorter(analysis[key]).map((list) => edit({ [key]: list }, true))),
		...optional
			.filter((key) => !LATE_KEYS.includes(key))
			.reverse()
			.map(remove),
	];
	const plain = PLAIN_FAMILIES.get(String(analysis.family));
	const edits = [
		...(isSurvival ? [remove("family")] : []),
		...(isSurvival && listKeys(analysis.kind).includes("link") ? [toKind({ kind: "cox" })] : []),
		...(analysis.family === "gamma" ? [edit({ link: "log" })] : []),
		...(analysis.baseline === undefined && "step" in analysis ? [edit({ baseline: "common" })] : []),
		...ofKeys,
		...ofTerms,
		...optional.filter((key) => LATE_KEYS.includes(key)).map(remove),
		...(plain ? [edit({ family: plain })] : []),
		// An outcome with two levels or with more. The order of levels is never guessed.
		...("family" in analysis ? [] : [toKind({ kind: "glm", family: "binomial" })]),
		toKind({ kind: "multinomial" }),
	];
	const text = JSON.stringify(analysis);
	return edits.filter(
		(one) => JSON.stringify(one.analysis) !== text && checkKeys(one.analysis) === undefined,
	);
}

/** Returns a list without each of its items in turn. */
function listShorter(value: unknown): unknown[][] {
	if (!Array.isArray(value) || value.length < 2) return [];
	return value.map((_, at) => value.toSpliced(at, 1)).reverse();
}
