/** Chooses the backend that computes a job's network. */
import { choosesRows } from "#src/data/derivation/effectiveSchema.ts";
import type { BackendName } from "#src/learning/trainer.ts";
import { isAdditive } from "./additiveChoice.ts";
import type { ResolvedJobSpec } from "./jobSpec.ts";

/**
 * An additive model is sparse and needs no gradients. But work on a cohort is padded to a time that was measured with
 * other parameters, so it needs a backend whose time does not depend on them.
 */
export function chooseBackend(spec: Pick<ResolvedJobSpec, "model" | "data">): BackendName {
	return isAdditive(spec) && !choosesRows(spec.data.description) ? "sparse" : "onnx";
}

/** The backends round differently, and stored models with a derived schema must keep their predictions. */
export function choosePredictionBackend(spec: Pick<ResolvedJobSpec, "model" | "data">): BackendName {
	return spec.data.description.derivation === undefined ? chooseBackend(spec) : "onnx";
}
