/**
 * How a stored training job differed from one that is submitted today. Each function takes the version under which this
 * node logged the job's proposal, or undefined for this release.
 */
import { findEarlierVersion } from "./release.ts";

interface StoredTraining {
	readonly model: { readonly kind: string; readonly neutralGaps?: boolean | undefined };
	readonly privacy: { readonly mechanism: string };
}

function isUpTo050(version: string | undefined): boolean {
	return version !== undefined && findEarlierVersion(version, "0.6.0") !== undefined;
}

/** A node of 0.5.0 also ran the jobs of older members, so only its tag `edition` tells those from its own. */
export function isComputedAs040(spec: object, version: string | undefined): boolean {
	return isUpTo050(version) && !("edition" in spec);
}

/** Whether each test record's values were clamped. Before version 0.5.0, that also happened without noise. */
export function hasCappedMetrics(
	spec: Pick<StoredTraining, "privacy">,
	version: string | undefined,
): boolean {
	return isComputedAs040(spec, version) || spec.privacy.mechanism !== "none";
}

/**
 * Whether an additive model gives missing values that were rare in training their column's mean effect. Up to version 0.5.0,
 * it did so only with the key.
 */
export function hasNeutralGaps({ model }: StoredTraining, version: string | undefined): boolean {
	return model.kind === "additive" && (!isUpTo050(version) || model.neutralGaps === true);
}
