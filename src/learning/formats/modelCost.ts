/** The wording of a model's privacy cost on cards, in lists and in reports. */
import { EXACT_TEXT } from "../../audit/statedDisclosure.ts";
import type { CostPart, ModelCost } from "./modelCostSchema.ts";

const PART_NAMES: Readonly<Record<CostPart["kind"], string>> = {
	training: "training",
	starting_model: "training of a starting model",
	schema: "measurement of the schema",
	count: "count used to choose the settings",
	tuning: "tuning used to choose the settings",
};

const GAP_TEXTS: Readonly<Record<NonNullable<CostPart["gap"]>, string>> = {
	unknown: "unknown, because this node has no record of it",
	no_noise: EXACT_TEXT,
	other_unit: "not comparable, because it protects a different privacy unit",
};

const SHORT_TEXTS = { unknown: "unknown", unbounded: "no guarantee", not_private: EXACT_TEXT } as const;

/** Returns the model's epsilon for a table cell, or why it has none. */
export function formatEpsilon({ status, epsilon = 0 }: ModelCost): string {
	return status === "known" ? formatNumber(epsilon) : SHORT_TEXTS[status];
}

/** Returns the total as a phrase, such as "epsilon 2 at delta 0.000001". */
export function describeTotal({ status, counted }: ModelCost): string {
	if (status === "not_private" || counted === undefined) return EXACT_TEXT;
	if (status === "known") return describeGuarantee(counted);

	const why =
		status === "unknown"
			? "unknown, because this node cannot account for the cost of a component"
			: "no guarantee, because a component was trained without differential privacy";
	return `${why}; the other components alone cost ${describeGuarantee(counted)}`;
}

/** Returns the name and the cost of a part. */
export function describePart({
	kind,
	id,
	epsilon = 0,
	delta = 0,
	gap,
}: CostPart): [name: string, cost: string] {
	// A charge's ID has a prefix and is short already.
	const shortId = id?.replace(/^([0-9a-f]{12})[0-9a-f]+$/, "$1");
	const name = shortId === undefined ? PART_NAMES[kind] : `${PART_NAMES[kind]} (${shortId})`;
	return [name, gap === undefined ? describeGuarantee({ epsilon, delta }) : GAP_TEXTS[gap]];
}

/**
 * Returns the whole cost as labeled values, with lower-case labels.
 * @param stated the limit of its training, if the reader has seen that. A total that equals it is left out, with its parts.
 */
export function listCostFacts(
	cost: ModelCost,
	stated?: { readonly epsilon: number },
): [label: string, value: string][] {
	const notProtected: [string, string] = ["not protected", cost.notProtected.join("; ")];
	if (stated !== undefined && cost.epsilon === stated.epsilon) return [notProtected];

	const parts = cost.parts.map((part) => describePart(part).join(": "));
	const facts: [string, string][] = [["model's total cost", describeTotal(cost)]];
	if (parts.length > 1) facts.push(["composed of", parts.join("; ")]);
	return [...facts, notProtected];
}

function describeGuarantee({ epsilon, delta }: { readonly epsilon: number; readonly delta: number }): string {
	return `epsilon ${formatNumber(epsilon)} at delta ${formatNumber(delta)}`;
}

function formatNumber(value: number): string {
	return String(Number(value.toPrecision(4)));
}
