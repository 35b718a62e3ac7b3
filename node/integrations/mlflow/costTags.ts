/** The tags of a model version that state its privacy cost. */
import { describePart } from "#src/learning/formats/modelCost.ts";
import type { ModelCost } from "#src/learning/formats/modelCostSchema.ts";

/** MLflow's limit on a tag's value. */
const LONGEST_TAG = 5000;

/**
 * Returns the tags that state a model's whole cost. Only the descendants of private models and of those that the operator
 * has declared public are sent (disclosure.ts), so an uncounted starting model costs nothing.
 */
export function listCostTags(cost: ModelCost): Record<string, string> {
	const isCounted = cost.parts.every(
		({ kind, gap }) => gap === undefined || (kind === "starting_model" && gap !== "other_unit"),
	);
	const total = isCounted ? cost.counted : undefined;
	return {
		epsilon: `${total?.epsilon ?? "unknown"}`,
		delta: `${total?.delta ?? "unknown"}`,
		privacy_parts: shorten(cost.parts.map((part) => describePart(part).join(": ")).join("; ")),
		not_protected: shorten(cost.notProtected.join("; ")),
	};
}

function shorten(text: string): string {
	return text.length <= LONGEST_TAG ? text : `${text.slice(0, LONGEST_TAG - 30)}... (see the model card)`;
}
