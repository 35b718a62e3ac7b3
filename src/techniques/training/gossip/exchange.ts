/** The averaging step at the end of a gossip exchange, on the bytes that the protocol carries. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import { allFinite } from "#src/learning/finite.ts";
import { float32FromBytes } from "#src/learning/littleEndian.ts";
import { bufferCount } from "../job/bufferChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { decodeGlobalState, encodeGlobalState } from "../release/globalState.ts";
import { mix } from "./mixing.ts";
import { mixingRadius } from "./settings.ts";

export interface Exchange {
	/** The state that the round started from. */
	readonly state: Uint8Array;
	/** This node's released float32 parameters. Defaults to the parameters of `state`. */
	readonly model?: Uint8Array;
	readonly received: readonly {
		readonly peer: PeerId;
		readonly weight: number;
		readonly model: Uint8Array;
	}[];
}

export interface Exchanged {
	readonly state: Uint8Array;
	/** Neighbors whose parameters are not all finite. Their weight goes to this node's own model. */
	readonly rejected: readonly PeerId[];
	/** The largest L2 distance from this node's model to a neighbor's; 0 without neighbors. */
	readonly farthest: number;
}

/**
 * @throws AlthingError `gossip.bad_model` for a model of the wrong size, which the protocol never delivers
 */
export function exchange(
	spec: ResolvedJobSpec,
	plan: Pick<TrainingPlan, "parameterCount">,
	{ state, model, received }: Exchange,
): Exchanged {
	const before = decodeGlobalState(state, plan.parameterCount);
	const own = model === undefined ? before.parameters : float32FromBytes(model);
	const models = received.map(({ peer, weight, model: bytes }) => ({
		peer,
		weight,
		parameters: float32FromBytes(bytes),
	}));
	const sound = models.filter(({ parameters }) => allFinite(parameters));
	const { parameters, distances } = mix(own, sound, mixingRadius(spec), bufferCount(spec));
	return {
		state: encodeGlobalState({ ...before, parameters }),
		rejected: models.filter((one) => !sound.includes(one)).map(({ peer }) => peer),
		farthest: Math.max(0, ...distances),
	};
}
