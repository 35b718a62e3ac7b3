/** When a term is refused because of one organization or cluster, names the nearest model that does not depend on it. */

import { AlthingError } from "../../../../crypto/error.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudySetting } from "../contract/table.ts";
import { callsIn, findErrorClusters } from "../formula/clusterCalls.ts";
import { SITE } from "../formula/columns.ts";
import { parseFormula } from "../formula/parse.ts";
import { isCall, quotedName, type Syntax, textOf } from "../formula/syntax.ts";
import type { RefusedTerm } from "../regression/refusedTerm.ts";
import { clusterTermOf, hasClusterTerm } from "./clusterTerm.ts";

interface Keys {
	readonly kind: string;
	readonly formula?: string;
	readonly impute?: unknown;
	readonly reml?: boolean;
	readonly baseline?: string;
}

export function* advisingNearest<Result>(
	steps: Steps<ExactSum, Result>,
	spec: Keys,
	setting: StudySetting,
): Steps<ExactSum, Result> {
	try {
		return yield* steps;
	} catch (error) {
		if (!(error instanceof AlthingError) || error.facts.refusedTerm === undefined) throw error;
		const advice = describeNearest(spec, error.facts.refusedTerm as RefusedTerm, setting);
		throw new AlthingError(error.code, `${error.message} ${advice}`, error.facts);
	}
}

function describeNearest(spec: Keys, refused: RefusedTerm, setting: StudySetting): string {
	const { response, predictors } = parseFormula(spec.formula!);
	const rest = prune(predictors, (node) => isRefused(node, refused));
	const terms = rest && prune(rest, (node) => node.kind === "number");
	const hasCoefficient = terms && prune(terms, (node) => isCall(node, "offset", "strata", "cluster"));
	if (!hasCoefficient && spec.kind === "cox")
		return "For the pooled survival, use kaplan_meier without `by`.";

	const takesStrata =
		hasCoefficient &&
		!spec.impute &&
		(spec.kind === "glm" ? !hasClusterTerm(terms) : spec.kind === "cox" && spec.baseline !== "common");
	const strata = takesStrata ? chooseStrata(spec, refused, setting) : undefined;
	const isAdded =
		strata !== undefined &&
		!callsIn(terms!).some(
			(call) => isCall(call, "strata") && call.args.some(({ value }) => textOf(value) === strata),
		);
	// In `0 + site()`, the organizations had the intercepts.
	const kept = isAdded || refused === "site" ? terms : rest;
	const formula = `${textOf(response)} ~ ${kept ? textOf(kept) : 1}${isAdded ? ` + strata(${strata})` : ""}`;

	const keys =
		spec.kind === "cox" && refused === "site"
			? ", with `baseline: per_site`,"
			: spec.reml !== undefined && refused !== "site"
				? ", without `reml`,"
				: "";
	return `The nearest model that is allowed${keys} is: ${formula}`;
}

function isRefused(node: Syntax, refused: RefusedTerm): boolean {
	if (refused === "errors") return isCall(node, "cluster");
	if (refused !== "site") return isCall(node, "strata") || (node.kind === "binary" && node.operator === "|");
	return (
		isCall(node, "site") ||
		(isCall(node, "factor", "as.factor", "C") && node.args.some(({ value }) => isRefused(value, refused)))
	);
}

/** Returns what to write in `strata()` in the refused term's place. */
function chooseStrata(
	{ formula = "" }: Keys,
	refused: RefusedTerm,
	setting: StudySetting,
): string | undefined {
	if (refused === "grouping") return undefined;
	if (refused === "site") return SITE;

	const column =
		refused === "random"
			? clusterTermOf(formula, setting)?.column
			: findErrorClusters(callsIn(parseFormula(formula).predictors), setting);
	return column === undefined || column === SITE ? SITE : quotedName(column);
}

/** Removes some variables from a formula's right side. Returns undefined if nothing is left. */
function prune(node: Syntax, isRemoved: (node: Syntax) => boolean): Syntax | undefined {
	if (isRemoved(node)) return undefined;
	if (node.kind === "group" || node.kind === "unary") {
		const operand = prune(node.operand, isRemoved);
		return operand && { ...node, operand };
	}
	if (node.kind !== "binary" || node.operator === "|") return node;

	const left = prune(node.left, isRemoved);
	if (node.operator === "^")
		return left?.kind === "group" && left.operand.kind === "binary" ? { ...node, left } : left;
	const right = prune(node.right, isRemoved);
	if (left && right) return { ...node, left, right };
	// An effect for each organization becomes one for all.
	return node.operator === "-" ? left : (left ?? right);
}
