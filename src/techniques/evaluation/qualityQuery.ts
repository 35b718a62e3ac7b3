/** Asks a pass over a streamed dataset for the quality tally of a network's final model. */
import { personBounds } from "../training/job/privacyChoice.ts";
import type { RoundPasses } from "../training/plan/opaque.ts";
import { publicCentre } from "../training/quality/networkTally.ts";
import { decodeGlobalState, withNetwork } from "../training/release/globalState.ts";
import type { QualityQuery } from "./heldOutPass.ts";

/** @throws AlthingError `training.bad_state` */
export function qualityQuery(
	{ spec, plan }: RoundPasses,
	encodedState: Uint8Array,
	{ paddedRows }: Pick<QualityQuery, "paddedRows">,
): QualityQuery {
	const state = withNetwork(plan, decodeGlobalState(encodedState, plan.parameterCount));
	return {
		models: [{ spec, parameters: state.parameters }],
		by: undefined,
		quality: plan.final!.quality!,
		centre: publicCentre(spec, state),
		isByPerson: personBounds(spec.privacy) !== undefined,
		paddedRows,
	};
}
