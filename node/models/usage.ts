/** What a training settles about the use of its model, at the node and in every export. Models up to version 0.5.0 lack it. */
import type { StatedFormats } from "../../src/data/features/columnFormat.ts";
import { withMissingCodes } from "../../src/data/formats/statedFormats.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { type DescribedRecords, findLabelBounds } from "../../src/learning/formats/describedRecords.ts";
import { SPLINE_KIND } from "../../src/techniques/training/job/exactTraining.ts";
import type { ModelSource, ModelSpec } from "./jobModel.ts";
import { statePrivacy } from "./privacyStatement.ts";
import type { Usage } from "./records.ts";

/** The schema with which a model predicts and is exported. */
export type UsedSchema = DatasetSchema & DescribedRecords;

/** @param stated the formats of this organization's own file */
export function settleUsage(spec: ModelSpec, stated: StatedFormats | undefined, isAlone: boolean): Usage {
	// Boosted splines hold their own bounds, and a trainer's code computes its own predictions.
	const isClamped = spec.model.kind !== SPLINE_KIND && spec.model.kind !== "trainer";
	const clampedTo = isClamped ? findLabelBounds(spec.data.description) : undefined;
	return { privacy: statePrivacy(spec, isAlone), ...(clampedTo && { clampedTo }), ...(stated && { stated }) };
}

/** All participants must get the same files, so these hold an organization's own codes only if it has trained alone. */
export function applyExportedUsage({ spec, usage, isShared }: ModelSource<ModelSpec>): UsedSchema {
	return applyUsage({ spec, usage: usage && isShared ? { ...usage, stated: {} } : usage });
}

export function applyUsage({ spec, usage }: Pick<ModelSource<ModelSpec>, "spec" | "usage">): UsedSchema {
	const { stated = {}, ...settled } = usage ?? {};
	return { ...withMissingCodes(spec.data.description, stated), ...settled };
}
