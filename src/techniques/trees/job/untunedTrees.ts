/**
 * The settings of an untuned tree job: one with noise that leaves out `privacy.mechanism` or `privacy.delta`. They are written into
 * the signed specification. No signed job lacks those keys, so none is changed when it is parsed again.
 */
import { z } from "zod";
import { isMapping } from "#src/yaml/schemaForms.ts";
import { DECLARED_CAP } from "./treeJob.ts";

/**
 * Most residuals are small once the first trees have fit, so a small norm loses little.
 * Chosen on the development tables of `npm run bench -- untuned`.
 */
const BOOSTED = { model: { growth: "automatic" }, privacy: { clippingNorm: 0.25 } };

/** Wraps the schema of a tree job, so that it fills in the defaults that depend on other keys. */
export function withUntunedTrees<Job>(schema: z.ZodType<Job>): z.ZodType<Job> {
	return z.preprocess(completed, schema);
}

/** Leaves malformed sections as they are, for the schema to report. */
function completed(job: unknown): unknown {
	if (!isMapping(job)) return job;
	const { data, model, privacy } = job;
	if (!isMapping(data) || !isMapping(model) || !isMapping(privacy) || privacy.mechanism === "none")
		return job;
	if (privacy.mechanism !== undefined && privacy.delta !== undefined) return job;
	const ofKind = model.kind === "boosted_trees" ? BOOSTED : undefined;
	return {
		...job,
		model: { ...ofKind?.model, ...model },
		data: { maximumRecordsPerSite: DECLARED_CAP, ...data },
		privacy: { mechanism: "distributed_gaussian", ...ofKind?.privacy, ...privacy },
	};
}
