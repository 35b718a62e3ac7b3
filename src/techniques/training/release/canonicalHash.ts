/** The hash by which a trained network is known, in the audit log and as another job's `model.start`. */
import { hashFields } from "#crypto/primitives/hash.ts";
import { type Model, parameterCount, parametersHash } from "#src/learning/model.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { trainedPart } from "./appendedSums.ts";

/** @param parameters of all the job's global models, one after another */
export function canonicalHash(spec: ResolvedJobSpec, model: Model, parameters: Float32Array): Uint8Array {
	const count = parameterCount(model);
	const hashes = Array.from({ length: parameters.length / count }, (_, cluster) => {
		const own = parameters.subarray(cluster * count, (cluster + 1) * count);
		const trained = trainedPart(spec, { model, parameters: own });
		return parametersHash(trained.model, trained.parameters);
	});
	return hashes.length === 1 ? hashes[0]! : hashFields("althing/model/clusters/v1", ...hashes);
}
