/** When a term is refused because of one organization or cluster, names the nearest model that does not depend on it. */

import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Finding } from "../contract/finding.ts";
import type { ClusterUse } from "../contract/spec.ts";
import type { StudySetting } from "../contract/table.ts";
import { adviseRefusal, createFinding } from "../findings/shared.ts";
import { callsIn, findErrorClusters, findLocalStrata } from "../formula/clusterCalls.ts";
import { SITE } from "../formula/columns.ts";
import { parseFormula } from "../formula/parse.ts";
import { isCall, quotedName, type Syntax, textOf } from "../formula/syntax.ts";
import { type RefusedTerm, TermRefusal } from "../regression/refusedTerm.ts";
import { clusterTermOf, hasClusterTerm, hasComponents } from "./clusterTerm.ts";

interface Keys extends ClusterUse {
	readonly formula?: string;
	readonly impute?: unknown;
	readonly reml?: boolean;
	readonly baseline?: string;
	readonly errors?: string;
	readonly proportionalHazardsTest?: unknown;
}

export function* advisingNearest<Result>(
	steps: Steps<ExactSum, Result>,
	spec: Keys,
	setting: StudySetting,
): Steps<ExactSum, Result> {
	try {
		return yield* steps;
	} catch (error) {
		if (!(error instanceof TermRefusal)) throw error;
		throw adviseRefusal(error, adviseNearest(spec, error.term, setting));
	}
}

function adviseNearest(spec: Keys, refused: RefusedTerm, setting: StudySetting): Finding[] {
	const { response, predictors } = parseFormula(spec.formula!);
	const rest = prune(predictors, (node) => isRefused(node, refused, spec, setting));
	const terms = rest && prune(rest, (node) => node.kind === "number");
	const hasCoefficient = terms && prune(terms, (node) => isCall(node, "offset", "strata", "cluster"));
	if (!hasCoefficient && spec.clusters === "baselines")
		return [createFinding("study.advice/pooled_survival")];

	const takesStrata =
		hasCoefficient &&
		prune(hasCoefficient, isSite) &&
		!spec.impute &&
		(spec.clusters === "intercepts"
			? !hasClusterTerm(terms)
			: spec.clusters === "baselines" && spec.baseline !== "common");
	const strata = takesStrata ? chooseStrata(spec, refused, setting) : undefined;
	const isAdded =
		strata !== undefined &&
		!callsIn(terms!).some(
			(call) =>
				isCall(call, "strata") &&
				call.args.some(({ value }) => textOf(value) === strata || findLocalStrata(value, setting)),
		);
	// In `0 + site()`, the organizations had the intercepts.
	const kept = isAdded ? prune(terms!, isSite) : refused === "site" ? terms : rest;
	const formula = `${textOf(response)} ~ ${kept ? textOf(kept) : 1}${isAdded ? ` + strata(${strata})` : ""}`;

	const isSecondChoice =
		hasCoefficient !== undefined &&
		spec.clusters !== "errors" &&
		spec.baseline !== "common" &&
		refused !== "site" &&
		refused !== "grouping";
	const nearest = createFinding("study.advice/nearest_model", {
		formula,
		change: findChangedKey(spec, refused, formula),
		isSecondChoice,
	});
	return isSecondChoice ? [adviseUnstratified(spec, rest!, refused, setting), nearest] : [nearest];
}

function findChangedKey(spec: Keys, refused: RefusedTerm, formula: string) {
	if (spec.clusters === "baselines" && refused === "site") return "per_site_baseline";
	const isMixed = formula.includes("(1 |") || hasComponents(formula);
	return spec.reml !== undefined && !isMixed ? "no_reml" : "none";
}

/** Strata absorb a term that describes the clusters. No sum has shown whether there is one, so the user must choose. */
function adviseUnstratified(spec: Keys, rest: Syntax, refused: RefusedTerm, setting: StudySetting): Finding {
	const terms = prune(rest, (node) => isGrouping(node, setting) || isSite(node));
	const errors = refused === "manyRandom" ? ` + cluster(${chooseStrata(spec, refused, setting)})` : "";
	const formula = `${textOf(parseFormula(spec.formula!).response)} ~ ${terms ? textOf(terms) : 1}${errors}`;

	const removedKeys = (["reml", "proportionalHazardsTest", "errors"] as const).filter(
		(key) => spec[key] !== undefined && (key !== "errors" || errors),
	);
	return createFinding("study.advice/unstratified_model", {
		formula,
		needsCommonBaseline: spec.clusters === "baselines",
		removedKeys,
		ignoresClusters: errors === "",
	});
}

function isRefused(
	node: Syntax,
	refused: RefusedTerm,
	{ formula = "" }: Keys,
	setting: StudySetting,
): boolean {
	if (refused === "errors") return isCall(node, "cluster");
	if (refused !== "site") return isGrouping(node, setting);

	// The same organization could fail the guards of these too, which have not run yet.
	const isByColumn = isRandom(node) && clusterTermOf(formula, setting)?.cluster === "column";
	return isSite(node) || isByColumn || isCall(node, "cluster");
}

function isRandom(node: Syntax): boolean {
	return node.kind === "binary" && ["|", "||"].includes(node.operator);
}

/** Whether it is a random term, or strata of clusters alone. */
function isGrouping(node: Syntax, setting: StudySetting): boolean {
	return (
		isRandom(node) ||
		(isCall(node, "strata") &&
			node.args.every(({ value }) => isSite(value) || findLocalStrata(value, setting)))
	);
}

function isSite(node: Syntax): boolean {
	return (
		isCall(node, "site") ||
		(isCall(node, "factor", "as.factor", "C") && node.args.some(({ value }) => isSite(value)))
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
		refused !== "errors"
			? clusterTermOf(formula, setting)?.column
			: findErrorClusters(callsIn(parseFormula(formula).predictors), setting);
	return column === undefined || column === SITE ? SITE : quotedName(column);
}

/** Removes some variables from a formula's right side. Returns undefined if nothing is left. */
function prune(node: Syntax, isRemoved: (node: Syntax) => boolean): Syntax | undefined {
	if (isRemoved(node)) return undefined;
	if (isCall(node, "strata")) {
		const args = node.args.filter((one) => !isRemoved({ ...node, args: [one] }));
		return args.length > 0 ? { ...node, args } : undefined;
	}
	if (node.kind === "group" || node.kind === "unary") {
		const operand = prune(node.operand, isRemoved);
		return operand && { ...node, operand };
	}
	if (node.kind !== "binary" || isRandom(node)) return node;

	const left = prune(node.left, isRemoved);
	if (node.operator === "^")
		return left?.kind === "group" && left.operand.kind === "binary" ? { ...node, left } : left;
	const right = prune(node.right, isRemoved);
	if (left && right) return { ...node, left, right };
	// An effect for each organization becomes one for all.
	return node.operator === "-" ? left : (left ?? right);
}
