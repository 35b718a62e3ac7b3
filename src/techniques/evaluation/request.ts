/** The request for a local or federated evaluation: its models and groups. */
import type { DatasetSchema } from "../../data/schema.ts";
import { unitKeys } from "../../jobs/keys/privacyUnit.ts";
import type { TallyShape } from "../../learning/measures/tally.ts";
import { cellCount, type Dimension, federatedPrivacySchema } from "../queries/spec.ts";
import type { PortableModel } from "./predictor.ts";

export const evaluationPrivacySchema = federatedPrivacySchema.extend({
	...unitKeys,
	rowsPerPerson: unitKeys.rowsPerPerson.describe(
		"With `unit: person`, each person counts once, with the mean of at most this many rows, drawn at random. The default is 1,024.",
	),
});

export interface EvaluationRequest {
	/** The model to evaluate, and optionally a second one to compare it with. */
	readonly models: readonly PortableModel[];
	readonly by: Dimension | undefined;
	/** For the full report of an exact evaluation. Both are ascending. */
	readonly thresholds?: readonly number[] | undefined;
	readonly horizons?: readonly number[] | undefined;
	/** For that report too. In the short form, each person always counts once. */
	readonly weights?: "persons" | "rows" | undefined;
}

/** Returns the part of a tally's shape that the label and the groups determine. */
export function shapeOf(
	{ label }: DatasetSchema,
	by: Dimension | undefined,
): Pick<TallyShape, "classes" | "bounds" | "groups"> {
	return {
		classes: label.kind === "class" ? label.classes.length : 0,
		bounds: label.kind === "number" ? label.bounds : [0, 1],
		groups: by === undefined ? 0 : cellCount(by),
	};
}
