/** The hash and the size of boosted splines, as the card and the federation's signature state them. */

import { hashFields } from "#crypto/primitives/hash.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { decodeModel } from "#src/techniques/boostedSplines/model/encoding.ts";
import { readModels } from "#src/techniques/boostedSplines/rounds/jobState.ts";
import { leavesOf } from "#src/techniques/trees/model/treeModel.ts";
import type { ModelIdentity } from "../jobModel.ts";

/**
 * Identifies the model that was fitted to all records. Its parameters are its scores and its baseline hazard.
 * @param state a job's last global state
 * @throws AlthingError `model.not_found` for an earlier state, `training.bad_state`
 */
export function identifySplines(state: Uint8Array): ModelIdentity {
	const { final } = readModels(state);
	const { intercept, curves, tables, trees, baseline } = decodeModel(final);
	const smooth = sumOf([...curves, ...tables].map(({ scores }) => scores.length + intercept.length));
	const leaves = sumOf(trees.map((tree) => leavesOf(tree).length));
	return {
		hash: hashFields("althing/boosted-splines-model/1", final),
		parameterCount: intercept.length * (1 + leaves) + smooth + (baseline?.cumulative.length ?? 0),
	};
}
