/** How a stored training job differed from one that is submitted today. Its `edition` is absent before version 0.5.0. */

interface StoredTraining {
	readonly edition?: number | undefined;
	readonly model: { readonly kind: string; readonly neutralGaps?: boolean | undefined };
	readonly privacy: { readonly mechanism: string };
}

/** Whether each test record's values were clamped. Before version 0.5.0, that also happened without noise. */
export function hasCappedMetrics({ edition, privacy }: Omit<StoredTraining, "model">): boolean {
	return edition === undefined || privacy.mechanism !== "none";
}

/** Whether today's plan of a job describes the ring of its sums. Narrow rings came with version 0.5.0. */
export function hasPlannedRing(spec: object): boolean {
	return "edition" in spec;
}

/**
 * Whether an additive model gives missing values that were rare in training their column's mean effect. Up to version 0.5.0,
 * it did so only with the key.
 * @param earlierVersion the release that computed the job, if it is known to be an earlier one
 */
export function hasNeutralGaps(
	{ edition, model }: StoredTraining,
	earlierVersion: string | undefined,
): boolean {
	const needsKey = edition === undefined || earlierVersion?.startsWith("0.5.0");
	return model.kind === "additive" && (!needsKey || model.neutralGaps === true);
}
