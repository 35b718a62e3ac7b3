/** The model families, and the one place that finds a job's family. */

import { AlthingError } from "../../crypto/error.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import type { JobTraits } from "../../src/jobs/traits.ts";
import type { ModelFamily } from "./family.ts";
import type { ModelSpec } from "./jobModel.ts";
import { networkFamily } from "./networks/family.ts";
import type { NetworkOptions } from "./networks/jobNetwork.ts";
import { splineFamily } from "./splines/family.ts";
import { treeFamily } from "./trees/family.ts";
import type { WorkerModelOptions } from "./workerModel.ts";

/** What the node supplies to the models of all families. */
export interface FamilyOptions extends NetworkOptions, WorkerModelOptions {}

type AnyFamily = ModelFamily<ModelSpec, FamilyOptions>;

function listFamilies() {
	return [networkFamily, treeFamily, splineFamily];
}

/** Returns the job under which the node records a model, or undefined if the job leaves none. */
export function findModelSpec(model: JobTraits["model"]): ModelSpec | undefined {
	return listFamilies().some(({ name }) => name === model?.family) ? (model?.spec as ModelSpec) : undefined;
}

/** @throws AlthingError `model.not_found` if the job leaves no model */
export function findFamily(spec: ModelSpec): AnyFamily {
	const { model } = traitsOf(spec);
	const family = listFamilies().find(({ name }) => name === model?.family);
	if (family !== undefined) return family as AnyFamily;
	throw new AlthingError("model.not_found", `Job ${spec.name} does not train a model.`, { model: spec.name });
}
